package io.moorage.localkubernetes.controllers;

import java.time.Duration;

/**
 * Runs the pods that are bound to {@link Bootstrap#NODE}, and writes their status; a kubelet. The program that embeds
 * this Kubernetes supplies it, because only that program knows how to run a container without an image. Called by one
 * thread.
 */
public interface PodRunner extends AutoCloseable {
    /** Creates the pod runner of a Kubernetes that starts. */
    @FunctionalInterface
    interface Factory {
        /**
         * @param api reads pods and writes their status
         * @param claims tells the directories of PersistentVolumeClaims
         * @param wakeUp makes the control loop run soon; thread-safe
         */
        PodRunner create(ControllerClient api, VolumeClaims claims, Runnable wakeUp);
    }

    /** Starts, stops and probes pods as needed. Must return quickly: it delays all controllers. */
    void reconcile();

    /** Called instead of {@link #reconcile} when {@link #interval} has passed and no resource has changed. */
    default void poll() {
        reconcile();
    }

    /** Returns how soon the control loop must call again if no resource changes. */
    Duration interval();

    /** Releases resources. Pods with a process of their own keep running. */
    @Override
    void close();
}
