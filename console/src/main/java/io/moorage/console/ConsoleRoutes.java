package io.moorage.console;

import io.moorage.api.console.ConsoleHost;
import io.moorage.api.errors.Problem;
import io.moorage.console.cluster.NodesPage;
import io.moorage.console.cluster.OverviewPage;
import io.moorage.console.cluster.UsersPage;
import io.moorage.console.files.ArchiveDownloads;
import io.moorage.console.files.FileEdits;
import io.moorage.console.files.FilePage;
import io.moorage.console.files.FileTransfers;
import io.moorage.console.files.FilesPage;
import io.moorage.console.files.Selection;
import io.moorage.console.files.SharedLinks;
import io.moorage.console.files.TimePage;
import io.moorage.console.signin.Logins;
import io.moorage.console.signin.SignInPage;
import io.moorage.console.volumes.RulesPage;
import io.moorage.console.volumes.VolumePage;
import io.moorage.console.volumes.VolumesPage;
import io.moorage.console.web.Assets;
import io.moorage.console.web.FormFields;
import io.moorage.console.web.Outcome;
import io.moorage.console.web.Visit;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The table of all routes of the console. Their names are relative to /console/. */
@NullMarked
public final class ConsoleRoutes {
    /** What a request needs. Requests of another method than GET must also come from the console's own origin. */
    public enum Guard {
        /** Nothing, or credentials that the handler checks. */
        OPEN,
        /** A login and, unless the method is GET, its CSRF token. */
        LOGIN
    }

    /** Answers a request. */
    @FunctionalInterface
    interface PageHandler {
        void handle(Visit visit) throws IOException;
    }

    /** Makes the change that a form asks for. */
    @FunctionalInterface
    interface FormAction {
        Outcome apply(Visit visit) throws IOException;
    }

    /** A line of the table. The body of a request is a form, unless the handler streams it. */
    public record ConsoleRoute(String method, String name, Guard guard, boolean streamsBody, PageHandler handler) {
        /** Whether a POST changes nothing, so that its success leaves no audit line. */
        boolean isRoutine() {
            return name.equals("sign-in-at-issuer") || name.equals("selection-download");
        }
    }

    /** The callback of an issuer that does not name itself in its answers. */
    private static final Pattern OWN_CALLBACK = Pattern.compile("callback-[0-9a-f]{16}");

    private final Map<String, ConsoleRoute> routes = new LinkedHashMap<>();

    private final Logins logins;

    public ConsoleRoutes(ConsoleHost host) {
        logins = new Logins(host);
        SignInPage signIn = new SignInPage(host, logins);
        SharedLinks shared = new SharedLinks(logins);

        open("GET", "asset", Assets::serve);
        open("GET", "sign-in", signIn::show);
        open("POST", "sign-in", signIn::byKey);
        open("POST", "links", signIn::createLink);
        open("POST", "sign-in-by-link", signIn::byLink);
        open("POST", "sign-in-at-issuer", signIn::toIssuer);
        open("GET", "callback", signIn::fromIssuer);
        open("GET", "shared", shared::download);
        add(new ConsoleRoute("POST", "sign-out", Guard.LOGIN, false, signIn::signOut));

        page("", OverviewPage::show);
        page("nodes", NodesPage::show);
        action("node-add", NodesPage::add);
        action("node-maintain", NodesPage::maintain);

        page("volumes", VolumesPage::show);
        action("volume-create", VolumesPage::create);
        action("volume-clone", VolumesPage::createClone);
        action("volume-delete", VolumesPage::delete);
        action("volume-bring-back", VolumesPage::bringBack);
        action("volume-erase", VolumesPage::erase);
        page("volume", VolumePage::summary);
        page("settings", VolumePage::settings);
        action("settings", VolumePage::saveSettings);
        action("encryption", VolumePage::encrypt);
        page("rules", RulesPage::show);
        action("versioning", RulesPage::setVersioning);
        action("expiry-add", RulesPage::addExpiry);
        action("expiry-remove", RulesPage::removeExpiry);
        action("retention", RulesPage::setRetention);
        page("policy", VolumePage::policy);
        action("policy", VolumePage::savePolicy);
        page("manifest", VolumePage::manifest);
        action("manifest", VolumePage::saveManifest);

        page("files", FilesPage::show);
        action("folder-create", FilesPage::createFolder);
        action("rename", FilesPage::rename);
        action("delete", FilesPage::delete);
        action("selection-delete", Selection::delete);
        action("selection-restore", Selection::restore);
        add(new ConsoleRoute("POST", "selection-download", Guard.LOGIN, false, new ArchiveDownloads(logins)::send));
        page("file", FilePage::show);
        action("file-text", FileEdits::saveText);
        action("file-metadata", FileEdits::saveMetadata);
        action("file-tags", FileEdits::saveTags);
        action("file-version", FileEdits::restoreVersion);
        action("share", shared::create);
        page("download", FileTransfers::download);
        add(new ConsoleRoute("PUT", "upload", Guard.LOGIN, true, FileTransfers::put));
        add(new ConsoleRoute("POST", "upload", Guard.LOGIN, true, FileTransfers::beginOrComplete));
        add(new ConsoleRoute("DELETE", "upload", Guard.LOGIN, true, FileTransfers::abort));

        page("time", TimePage::show);
        action("snapshot-create", TimePage::createSnapshot);
        action("snapshot-delete", TimePage::deleteSnapshot);
        action("restore", TimePage::restore);

        page("users", UsersPage::list);
        page("user", UsersPage::show);
        action("user-create", UsersPage::create);
        action("user", UsersPage::save);
        action("user-key", UsersPage::rotateKey);
        action("user-delete", UsersPage::delete);
    }

    public List<ConsoleRoute> all() {
        return List.copyOf(routes.values());
    }

    Logins logins() {
        return logins;
    }

    ConsoleRoute find(String method, String name) {
        ConsoleRoute route =
                routes.get(method + " " + (OWN_CALLBACK.matcher(name).matches() ? "callback" : name));
        if (route == null) {
            throw Problem.notFound("the console has no such page");
        }
        return route;
    }

    private void add(ConsoleRoute route) {
        routes.put(route.method() + " " + route.name(), route);
    }

    private void open(String method, String name, PageHandler handler) {
        add(new ConsoleRoute(method, name, Guard.OPEN, false, handler));
    }

    private void page(String name, PageHandler handler) {
        add(new ConsoleRoute("GET", name, Guard.LOGIN, false, handler));
    }

    private void action(String name, FormAction action) {
        add(new ConsoleRoute("POST", name, Guard.LOGIN, false, visit -> showNext(visit, action.apply(visit))));
    }

    /** Answers an action with the next page instead of a redirect, so that no outcome, which may hold a secret, has to be stored. */
    private void showNext(Visit visit, Outcome outcome) throws IOException {
        String[] url = outcome.next().split("\\?", 2);
        visit.setOutcome(outcome);
        if (!outcome.isDone()) {
            visit.exchange().audit().setUndone();
        }
        visit.setFields(new FormFields(url.length == 2 ? url[1] : ""));
        visit.exchange()
                .context()
                .header("HX-Retarget", "#page")
                .header("HX-Reselect", "#page")
                .header("HX-Reswap", "outerHTML show:window:top")
                .header("HX-Replace-Url", outcome.next());
        try {
            find("GET", url[0]).handler().handle(visit);
        } catch (Problem e) {
            // The change has succeeded, so the status must not say otherwise.
            visit.render("error", e);
        }
    }
}
