package io.moorage.api.feed;

import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.kv.ChangeJson;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.security.Principal;
import io.moorage.api.volumes.AuthorizedVolumes;
import io.moorage.api.volumes.SystemRecords;
import io.moorage.api.volumes.SystemRecords.Versioned;
import io.moorage.client.VolumeRef;
import io.moorage.client.kv.Position;
import io.moorage.protocol.KeyPrefixes;
import io.moorage.protocol.http.IpRange;
import io.moorage.protocol.text.UrlSecrets;
import io.moorage.sdk.model.Items;
import io.moorage.sdk.model.WebhookInfo;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Webhooks at /changes/{volume}/webhooks: creating, showing and deleting them. {@link WebhookDelivery} delivers. */
public final class WebhooksApi {
    private static final int MIN_SECRET = 16;
    private static final int MAX_PER_VOLUME = 32;

    private final AuthorizedVolumes volumes;
    private final SystemRecords<Webhook> webhooks;
    private final SystemRecords<Webhook.Progress> progress;
    private final ReceiverAddresses addresses;

    /** @param allowedNetworks see {@link ReceiverAddresses} */
    public WebhooksApi(AuthorizedVolumes volumes, List<IpRange> allowedNetworks) {
        this.addresses = new ReceiverAddresses(allowedNetworks, InetAddress::getAllByName);
        this.volumes = volumes;
        this.webhooks = new SystemRecords<>(volumes.volumes(), Webhook.RECORDS, Webhook.class);
        this.progress = new SystemRecords<>(volumes.volumes(), Webhook.Progress.RECORDS, Webhook.Progress.class);
    }

    public void put(HttpExchange exchange) throws IOException {
        WebhookInfo.Request body = exchange.body(WebhookInfo.Request.class);
        String keys = body.prefix() == null ? "" : body.prefix();
        VolumeRef volume = volumes.find(exchange, exchange.pathParam("volume"), keys);
        exchange.authorizer().checkHasNoSessionPolicy();
        exchange.authorizer().checkOwnPoliciesAllow("s3:PutBucketNotification", Scope.bucket(volume.name(), ""));
        if (body.since() != null && !body.since().equals("now")) {
            // Past changes name deleted keys.
            exchange.authorizer().requireGrants();
        }
        volumes.admitReader(exchange, volume.name(), keys);
        String format = body.format() == null ? Webhook.CHANGES : body.format();
        if (!format.equals(Webhook.CHANGES) && !format.equals(Webhook.S3)) {
            throw Problem.invalid("format '" + format + "' must be changes or s3");
        }
        KeyPrefixes.findMistake(keys).ifPresent(mistake -> {
            throw Problem.invalid("prefix '" + keys + "' " + mistake);
        });
        checkSecret(body.secret());
        Optional<Position> start = ChangeJson.since(
                body.since() == null ? "now" : body.since(), volumes.volumes().keys(volume.name()));
        Webhook webhook = new Webhook(
                checkUrl(body.url(), addresses),
                body.secret(),
                keys,
                format,
                start.map(Position::toString).orElse(null),
                exchange.authorizer().principal(),
                List.of());
        webhooks.checkRoom(
                volume, MAX_PER_VOLUME, "webhooks", other -> !Collections.disjoint(other.owners(), webhook.owners()));
        if (!webhooks.put(SystemRecords.prefixOf(volume) + CursorsApi.name(exchange), webhook, 0)) {
            throw new Problem(
                    409, "already-exists", "a webhook of this name exists already; delete it, or choose another name");
        }
        exchange.json(201, json(exchange, CursorsApi.name(exchange), webhook, Webhook.Progress.NONE));
    }

    public void list(HttpExchange exchange) throws IOException {
        String prefix = SystemRecords.prefixOf(volume(exchange));
        exchange.json(
                200,
                new Items<>(webhooks.all(prefix).entrySet().stream()
                        .filter(webhook -> maySee(exchange, webhook.getValue()))
                        .map(webhook -> json(
                                exchange,
                                webhook.getKey().substring(prefix.length()),
                                webhook.getValue(),
                                progress(webhook.getKey())))
                        .toList()));
    }

    public void get(HttpExchange exchange) throws IOException {
        String name = recordName(exchange);
        exchange.json(200, json(exchange, CursorsApi.name(exchange), find(exchange), progress(name)));
    }

    public void delete(HttpExchange exchange) throws IOException {
        String name = recordName(exchange);
        Webhook webhook = find(exchange);
        if (!isOwn(exchange, webhook)) {
            exchange.authorizer().check(Permission.MANAGE, scope(exchange, webhook));
        }
        webhooks.delete(name);
        progress.delete(name);
        exchange.context().status(204);
    }

    /** Finds a webhook that the sender may see; the others do not exist for it. */
    private Webhook find(HttpExchange exchange) {
        Webhook webhook =
                webhooks.get(recordName(exchange)).map(Versioned::value).orElseThrow(() -> notFound(exchange));
        if (!maySee(exchange, webhook)) {
            throw notFound(exchange).refusedBy("no grant shows the webhook");
        }
        return webhook;
    }

    /** Owners and administrators also see a webhook that a policy has paused, and so the reason. */
    private static boolean maySee(HttpExchange exchange, Webhook webhook) {
        return exchange.authorizer().allows(Permission.READ, scope(exchange, webhook)) || mayChange(exchange, webhook);
    }

    private static boolean mayChange(HttpExchange exchange, Webhook webhook) {
        return isOwn(exchange, webhook) || exchange.authorizer().allows(Permission.MANAGE, scope(exchange, webhook));
    }

    private static boolean isOwn(HttpExchange exchange, Webhook webhook) {
        Principal sender = exchange.authorizer().principal();
        return sender.sessionPolicy().isEmpty() && webhook.belongsTo(sender);
    }

    private static Scope scope(HttpExchange exchange, Webhook webhook) {
        return Scope.below(exchange.pathParam("volume"), webhook.prefix());
    }

    private Webhook.Progress progress(String name) {
        return progress.get(name).map(Versioned::value).orElse(Webhook.Progress.NONE);
    }

    private String recordName(HttpExchange exchange) {
        return SystemRecords.prefixOf(volume(exchange)) + CursorsApi.name(exchange);
    }

    static void checkSecret(String secret) {
        if (secret == null || secret.length() < MIN_SECRET) {
            throw Problem.invalid("'secret' must have at least " + MIN_SECRET
                    + " characters: the receiver verifies signatures with it");
        }
    }

    static String checkUrl(String url, ReceiverAddresses addresses) {
        try {
            URI uri = URI.create(url == null ? "" : url);
            if (uri.getHost() != null
                    && uri.getUserInfo() == null
                    && ("http".equals(uri.getScheme()) || "https".equals(uri.getScheme()))) {
                checkHost(uri.getHost(), addresses);
                return url;
            }
        } catch (IllegalArgumentException e) {
            // Reported below.
        }
        // The value is a secret, and refusals are logged.
        throw Problem.invalid("url must be http://… or https://…, without user information");
    }

    /** Refuses hosts early. {@link WebhookSender} checks them again, because DNS may change. */
    private static void checkHost(String host, ReceiverAddresses addresses) {
        try {
            addresses.resolve(host.replaceAll("^\\[|\\]$", ""));
        } catch (ReceiverAddresses.RefusedException e) {
            throw Problem.invalid("url: " + e.getMessage());
        } catch (UnknownHostException e) {
            // The receiver may be set up later.
        }
    }

    private static Problem notFound(HttpExchange exchange) {
        return Problem.notFound("there is no webhook '" + exchange.pathParam("name") + "'");
    }

    private VolumeRef volume(HttpExchange exchange) {
        return volumes.findVisible(exchange, exchange.pathParam("volume"));
    }

    /** The URL of a receiver often is its credential. A notification has the ARN of its target in that place. */
    private static WebhookInfo json(HttpExchange exchange, String name, Webhook webhook, Webhook.Progress progress) {
        boolean showsUrl = !webhook.rules().isEmpty()
                || (isOwn(exchange, webhook)
                        && !webhook.isOfOtherPersonThan(exchange.authorizer().principal()))
                || exchange.authorizer().allows(Permission.MANAGE, scope(exchange, webhook));
        return new WebhookInfo(
                name,
                showsUrl ? webhook.url() : UrlSecrets.origin(URI.create(webhook.url())),
                webhook.prefix(),
                webhook.format(),
                webhook.owners(),
                progress.position() == null ? webhook.start() : progress.position(),
                progress.delivered(),
                progress.failures(),
                progress.lastError(),
                progress.lastDeliveredAt(),
                progress.missedUpTo());
    }
}
