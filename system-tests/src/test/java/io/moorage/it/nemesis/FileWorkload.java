package io.moorage.it.nemesis;

import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.PutOptions;
import io.moorage.client.VersionedStore;
import io.moorage.client.volume.VolumeStore;
import io.moorage.it.nemesis.history.History;
import io.moorage.it.nemesis.history.History.Anomaly;
import io.moorage.it.nemesis.history.Linearizability;
import io.moorage.it.nemesis.history.RegisterModel;
import io.moorage.it.nemesis.history.RegisterModel.Delete;
import io.moorage.it.nemesis.history.RegisterModel.Input;
import io.moorage.it.nemesis.history.RegisterModel.Output;
import io.moorage.it.nemesis.history.RegisterModel.Read;
import io.moorage.it.nemesis.history.RegisterModel.Swap;
import io.moorage.it.nemesis.history.RegisterModel.Write;
import io.moorage.it.nemesis.history.Timeline;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryChange;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Part;
import io.moorage.protocol.v1.Precondition;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Puts, creates, deletes and reads files; some are uploaded in parts, each of which may be in another group. Every file
 * must be a linearizable register, and all bytes of a read must come from one and the same put.
 */
final class FileWorkload implements Workload {
    private static final String PREFIX = "files/";
    private static final Precondition ABSENT =
            Precondition.newBuilder().setMustNotExist(true).build();

    private final VolumeClients volume;
    private final int maxSize;
    private final RotatingKeys keys = new RotatingKeys(PREFIX, 2, 40);
    private final AtomicLong contents = new AtomicLong();
    private final History<Input, Output> history = new History<>();
    private final List<Anomaly> torn = new CopyOnWriteArrayList<>();

    /** @param maxSize of a file, in bytes */
    FileWorkload(VolumeClients volume, int maxSize) {
        this.volume = volume;
        this.maxSize = maxSize;
    }

    @Override
    public String name() {
        return "files";
    }

    @Override
    public int clients() {
        return 3;
    }

    @Override
    public void step(int client, SplittableRandom random) throws IOException {
        String key = keys.next(random);
        switch (random.nextInt(8)) {
            case 0, 1 -> put(key, client, Content.next(contents, random, maxSize));
            case 2 -> create(key, client, Content.next(contents, random, maxSize));
            case 3 -> delete(key, client);
            default -> read(key, client, VolumeClients.READ);
        }
    }

    private void put(String key, int client, Content content) throws IOException {
        history.run(key, client, new Write(content.name()), () -> {
            EntryChange change = store(client, key, content, Precondition.getDefaultInstance());
            return new Output(true, previous(change), change.getEntry().getVersion());
        });
    }

    private void create(String key, int client, Content content) throws IOException {
        Output exists = new Output(false, RegisterModel.NOT_TOLD, 0);
        history.run(key, client, new Swap(null, content.name()), exists, () -> {
            EntryChange change = store(client, key, content, ABSENT);
            return new Output(true, null, change.getEntry().getVersion());
        });
    }

    private EntryChange store(int client, String key, Content content, Precondition precondition) throws IOException {
        if (content.number() % 3 == 0) {
            return compose(client, key, content, precondition);
        }
        return volume.files(client)
                .put(
                        new PutOptions(key, "", List.of(), precondition, List::of),
                        new ByteArrayInputStream(content.bytes()),
                        content.size(),
                        VolumeClients.WRITE);
    }

    /** Stores two parts and joins them, as a multipart upload does. */
    private EntryChange compose(int client, String key, Content content, Precondition precondition) throws IOException {
        VolumeStore hidden = volume.files(client).hidden();
        String directory = "\u0001parts/" + content.number() + "/";
        byte[] bytes = content.bytes();
        int half = bytes.length / 2;
        List<Part> parts = new ArrayList<>();
        for (byte[] part : List.of(Arrays.copyOf(bytes, half), Arrays.copyOfRange(bytes, half, bytes.length))) {
            String name = "" + parts.size();
            EntryChange stored = hidden.put(
                    PutOptions.of(directory + name), new ByteArrayInputStream(part), part.length, VolumeClients.WRITE);
            parts.add(Part.newBuilder()
                    .setName(name)
                    .setVersion(stored.getEntry().getVersion())
                    .build());
        }
        VersionedStore.ComposeOptions options = new VersionedStore.ComposeOptions(
                key,
                directory,
                parts,
                "",
                List.of(),
                List.of(),
                List.of(),
                ObjectLock.getDefaultInstance(),
                precondition);
        return hidden.versions().compose(options, VolumeClients.WRITE);
    }

    private void delete(String key, int client) throws IOException {
        history.run(key, client, new Delete(), () -> {
            EntryChange change =
                    volume.files(client).delete(key, Precondition.getDefaultInstance(), VolumeClients.WRITE);
            return new Output(true, previous(change), 0);
        });
    }

    private static String previous(EntryChange change) {
        return change.getReplaced() ? RegisterModel.NOT_TOLD : null;
    }

    /** Reads every file. */
    @Override
    public void finish() throws IOException {
        VolumeStore files = volume.files(0);
        String after = "";
        ListResponse page;
        do {
            page = files.list(PREFIX, "", after, 1000, VolumeClients.PATIENT_READ);
            for (Entry entry : page.getEntriesList()) {
                if (read(entry.getKey(), 0, VolumeClients.PATIENT_READ).isEmpty()) {
                    torn.add(new Anomaly(name(), "'" + entry.getKey() + "' cannot be read from a healthy cluster", ""));
                }
            }
            after = page.getNextStartAfter();
        } while (page.getTruncated());
    }

    /** Returns the answer; empty if the file cannot be read. */
    private Optional<Output> read(String key, int client, CallOptions options) throws IOException {
        return history.run(key, client, new Read(), () -> {
            try (EntryReader reader = volume.files(client).open(key, options).orElse(null)) {
                if (reader == null) {
                    return new Output(true, null, 0);
                }
                ByteArrayOutputStream out = new ByteArrayOutputStream();
                reader.transferTo(0, reader.entry().getSize(), out);
                long version = reader.entry().getVersion();
                return new Output(
                        true,
                        Content.identify(
                                out.toByteArray(),
                                name -> torn.add(new Anomaly(
                                        name(),
                                        "version " + version + " of '" + key + "' differs from content " + name
                                                + " as put",
                                        ""))),
                        version);
            }
        });
    }

    @Override
    public List<Anomaly> check(Timeline timeline) {
        List<Anomaly> anomalies = new ArrayList<>(torn);
        anomalies.addAll(Linearizability.check(name(), new RegisterModel(), history, timeline));
        return anomalies;
    }

    @Override
    public History.Counts counts() {
        return history.counts();
    }
}
