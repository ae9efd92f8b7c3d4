package io.moorage.api.feed;

import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.volumes.SystemRecords;
import io.moorage.api.volumes.SystemRecords.Versioned;
import io.moorage.api.volumes.VolumeAccess;
import io.moorage.protocol.http.IpRange;
import io.moorage.sdk.model.Items;
import io.moorage.sdk.model.WebhookInfo;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The receivers of S3's notifications, at /storage/notification-targets. */
@NullMarked
public final class NotificationTargetsApi {
    private static final int MAX_TARGETS = 100;

    private final SystemRecords<NotificationTarget> targets;
    private final ReceiverAddresses addresses;

    /** Receivers must be public, or in one of the allowed networks. */
    public NotificationTargetsApi(VolumeAccess volumes, List<IpRange> allowedNetworks) {
        this.targets = new SystemRecords<>(volumes, NotificationTarget.RECORDS, NotificationTarget.class);
        this.addresses = new ReceiverAddresses(allowedNetworks, InetAddress::getAllByName);
    }

    public void list(HttpExchange exchange) throws IOException {
        exchange.json(
                200,
                new Items<>(targets.all("").entrySet().stream()
                        .map(target -> json(target.getKey(), target.getValue()))
                        .toList()));
    }

    /** Creates or replaces a target. Pending notifications go to the new URL. */
    public void put(HttpExchange exchange) throws IOException {
        String name = CursorsApi.name(exchange);
        WebhookInfo.NewReceiver body = exchange.body(WebhookInfo.NewReceiver.class);
        String secret = Objects.requireNonNullElse(body.secret(), "");
        WebhooksApi.checkSecret(secret);
        NotificationTarget target = new NotificationTarget(WebhooksApi.checkUrl(body.url(), addresses), secret);
        Optional<Versioned<NotificationTarget>> former = targets.get(name);
        former.ifPresent(found -> exchange.audit().setFormer(found.value()));
        long version = former.map(Versioned::version).orElse(0L);
        if (version == 0 && targets.names("").size() >= MAX_TARGETS) {
            throw new Problem(
                    409,
                    "conflict",
                    "the cluster already has " + MAX_TARGETS + " notification targets, the maximum; delete one");
        }
        if (!targets.put(name, target, version)) {
            throw new Problem(
                    409, "conflict", "another request has changed the target '" + name + "' at the same time; retry");
        }
        exchange.json(version == 0 ? 201 : 200, json(name, target));
    }

    public void delete(HttpExchange exchange) {
        String name = CursorsApi.name(exchange);
        if (!targets.delete(name)) {
            throw Problem.notFound("there is no notification target '" + name + "'");
        }
        exchange.context().status(204);
    }

    private static WebhookInfo.Receiver json(String name, NotificationTarget target) {
        return new WebhookInfo.Receiver(name, target.url(), NotificationRule.ARN_PREFIX + name);
    }
}
