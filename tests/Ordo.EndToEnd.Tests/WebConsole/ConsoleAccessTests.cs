using Microsoft.Playwright;
using Ordo.Browser;
using Ordo.Client;
using static Microsoft.Playwright.Assertions;

namespace Ordo.EndToEnd.Tests.WebConsole;

/// <summary>Tests signing in, the view of users, keyboard use and a proxy's sub-path.</summary>
[Part(TestPart.Variants)]
public sealed class ConsoleAccessTests(ChromiumFixture chromium) : ConsoleTest(chromium)
{
    [Fact]
    [Tier(TestTier.Integration)]
    public async Task A_token_is_sent_in_clear_text_only_with_consent()
    {
        await using var admin = await OpenAsync("users");
        await admin.ShowsAsync("There are no users");
        var token = await CreateUserAsync(admin, ("Name", "boss"));

        // This address reaches the member, but the browser does not count it as loopback.
        await using var remote = await OpenAsync("users", $"[::ffff:7f00:1]:{Address.Split(':')[^1]}");
        await remote.ShowsAsync("does not use HTTPS");
        await remote.SignInAsync(token);
        Assert.Equal(0, await remote.Page.EvaluateAsync<int>("sessionStorage.length"));

        await remote.Page.GetByLabel("Sign in without encryption").CheckAsync();
        await remote.SignInAsync(token);
        await remote.ListsAsync("boss (you)");
    }

    [Fact]
    public async Task A_user_near_its_limit_is_shown_on_the_overview_and_in_the_list_of_users()
    {
        await using var admin = await OpenAsync("users");
        await admin.ShowsAsync("There are no users");
        var token = await CreateUserAsync(admin, ("Name", "boss"), ("Quota", "1"));
        await using var client = new OrdoClient(new OrdoClientOptions { Endpoints = { Address }, Token = token });
        for (var i = 0; i < 80; i++)
        {
            await client.GetTopic($"topic-{i}").CreateAsync(cancellationToken: TestContext.Current.CancellationToken);
        }

        const string warning = "The user 'boss' has 80 of at most 100 topics.";
        await admin.ShowsAsync(warning);
        await admin.GoToAsync("overview");
        await admin.ShowsAsync("Healthy");
        await admin.ShowsAsync(warning);
        await admin.ShowsAsync("Budgets");
        await admin.AssertAccessibleAsync();
    }

    [Fact]
    public async Task Accountant_finds_out_who_skipped_a_number_and_prints_the_report()
    {
        await CallAsync("PUT sequences/invoices", """{"format":"{yyyy}/{id}","period":"year"}""");
        await CallAsync("POST sequences/invoices/next?date=2026-05-01");
        await using var admin = await OpenAsync("users");
        await CreateUserAsync(admin, ("Name", "boss"));
        var token = await CreateUserAsync(admin, ("Name", "accountant"), ("Read", "*"));
        await admin.GoToAsync("sequences/invoices");
        await admin.Button("Advance").ClickAsync();
        await admin.SubmitAsync(("Continue after", "2026/1000000"), ("Reason", "Used by the old system"));
        await admin.SubmitAsync(("confirm", "invoices"));
        await admin.ShowsAsync("boss Skipped the numbers");

        await using var console = await OpenAsync("");
        await console.SignInAsync(token);
        await console.Link("Open register of invoices").ClickAsync();
        await console.ShowsAsync("Register of invoices");
        await console.SearchAsync("4711");
        await console.ListsAsync("2026/4711");
        await console.ShowsAsync("by boss: Used by the old system");

        await console.Link("Periods and history").ClickAsync();
        await console.Link("Report for 2026").ClickAsync();
        await console.ShowsAsync("2026/1 2026/1000000 1 0 999999 0");
        await console.ShowsAsync("The audit log starts with the creation of the cluster");
        await console.ShowsAsync("changes after closing) none");
        await console.AssertAccessibleAsync();
        await console.Page.EmulateMediaAsync(new() { Media = Media.Print });
        await Expect(console.Header).ToBeHiddenAsync();
        await console.ShowsAsync("2026/2 to 2026/1000000 skipped");
        await console.ShowsAsync("boss Skipped the numbers");
    }

    [Fact]
    public async Task Report_lists_a_void_after_closing_and_escapes_its_reason()
    {
        await CallAsync("PUT sequences/bills", """{"format":"B{id}"}""");
        await CallAsync("POST sequences/bills/next?date=2026-05-01");
        await CallAsync("POST sequences/bills/periods/all/close");
        await CallAsync("POST sequences/bills/void", """{"number":"B1","reason":"la\u202Ete"}""");

        await using var console = await OpenAsync("sequences/bills");
        await console.Link("Report for all").ClickAsync();

        await console.ShowsAsync(@"The reason was ""la\u202ete"". The period all was already closed.");
    }

    [Fact]
    public async Task Each_user_is_offered_only_what_the_permissions_allow()
    {
        foreach (var name in new[] { "a.one", "secret", "shop.one" })
        {
            await CallAsync($"POST sequences/{name}/next");
            await CallAsync($"POST topics/{name}/messages", "hello");
        }

        await CallAsync("PUT nodes/app");
        await using var admin = await OpenAsync("users");
        await admin.ShowsAsync("There are no users");
        await CreateUserAsync(admin, ("Name", "boss"));
        await admin.ListsAsync("boss (you)");
        var token = await CreateUserAsync(admin, ("Name", "shop"), ("Read", "shop.*\nshop.o*\na.*\n/app"));

        await using var shop = await OpenAsync("sequences");
        await shop.SignInAsync("wrong");
        await shop.ShowsAsync("The token is not valid");
        await shop.AssertAccessibleAsync();
        await shop.SignInAsync(token);
        await shop.ListsAsync("a.one", "shop.one");
        await Expect(shop.Link("Users")).ToBeHiddenAsync();
        (string View, string Text)[] views =
        [
            ("sequences", "a.one"),
            ("sequences/shop.one", "Starts at"),
            ("sequences/secret", "lacks the 'read' permission"),
            ("overview", "Healthy"),
            ("tree", "/app"),
            ("tree/app", "anyone"),
            ("users", "Not available"),
            ("topics/shop.one", "hello"),
        ];
        foreach (var (view, text) in views)
        {
            await shop.GoToAsync(view);
            await shop.ShowsAsync(text);
            await Expect(
                    shop.Main.GetByRole(AriaRole.Button)
                        .Filter(new() { HasNotText = "Go to" })
                        .Filter(new() { HasNotText = "Download" })
                )
                .ToHaveCountAsync(0);
            await Expect(shop.Button("Download backup")).ToBeHiddenAsync();
        }

        await admin.RunAsync("Edit shop", ("Write", "shop.*"), ("Quota", "10"));
        await shop.GoToAsync("topics");
        await shop.ListsAsync("a.one", "shop.one");
        await shop.RunAsync("Publish", ("Topic name", "shop.two"));
        await Expect(admin.Rows.Filter(new() { HasText = "shop" })).ToContainTextAsync("10%");
        await admin.AssertAccessibleAsync();
        await admin.RunAsync("Delete shop", ("confirm", "shop"));
        await shop.ShowsAsync("Sign in");
        await admin.Button("Sign out").ClickAsync();
        await admin.Page.ReloadAsync();
        await admin.ShowsAsync("Sign in");
    }

    [Fact]
    public async Task Editing_does_not_bring_back_a_user_who_was_deleted_meanwhile()
    {
        await using var console = await OpenAsync("users");
        var token = await CreateUserAsync(console, ("Name", "boss"));
        await CreateUserAsync(console, ("Name", "shop"), ("Read", "*"));
        await console.Button("Edit shop").ClickAsync();
        await Cluster
            .GetMemberClient(1)
            .SendAsync(HttpMethod.Delete, "v1/users/shop", ("Authorization", $"Bearer {token}"));
        await console.SubmitAsync();
        await Expect(console.Dialog).ToContainTextAsync("no user");
    }

    [Fact]
    public async Task Permissions_need_one_line_each_and_do_not_overwrite_those_of_another_admin()
    {
        await using var console = await OpenAsync("users");
        var token = await CreateUserAsync(console, ("Name", "boss"));
        await CreateUserAsync(console, ("Name", "shop"), ("Read", "a.*"), ("Write", "b.*"));
        await console.Button("Edit shop").ClickAsync();
        foreach (var line in new[] { "/app /shared", "/app,/shared", "\"/app\" \"/shared\"" })
        {
            await console.SubmitAsync(("Read", line));
            await console.RejectsAsync($"Read: invalid entry '{line}'. Put each entry on its own line.");
        }

        await RunShellAsync(
            $$$"""curl -fsS -X PATCH -H "Authorization: Bearer $ORDO_TOKEN" {{{Address}}}/v1/users/shop """
                + """-d '{"permissions":{"read":["a."]}}'""",
            token
        );
        await console.SubmitAsync(("Read", "/app\n\"/my app\""));
        await console.RejectsAsync("Someone else has made a change");
        await console.Button("Reload").ClickAsync();
        await Expect(console.Dialog.GetByLabel("Write")).ToHaveValueAsync("");
        await console.SubmitAsync();
        await console.ShowsAsync("shop read /app \"/my app\" token");
    }

    [Fact]
    public async Task Users_with_few_permissions_get_their_actions_and_the_reason_for_an_empty_view()
    {
        await CallAsync("POST sequences/tickets/next");
        await using var console = await OpenAsync("users");
        await CreateUserAsync(console, ("Name", "boss"));
        var shop = await CreateUserAsync(console, ("Name", "shop"), ("Read", "shop.*"));
        await console.Button("Create user").ClickAsync();
        await console.Dialog.GetByLabel("May download backups").CheckAsync();
        await console.SubmitAsync(("Name", "nightly"));
        var nightly = await console.Dialog.Locator("pre").InnerTextAsync();
        await console.Button("Close").ClickAsync();

        await console.Button("Sign out").ClickAsync();
        await console.SignInAsync(nightly);
        await console.GoToAsync("sequences");
        await console.ShowsAsync("nightly lacks the read permission");
        await console.GoToAsync("overview");
        Assert.NotEmpty(File.ReadAllBytes(await console.DownloadAsync("Download backup")));

        await console.Button("Sign out").ClickAsync();
        await console.SignInAsync(shop);
        foreach (var view in new[] { "sequences", "topics", "locks" })
        {
            await console.GoToAsync(view);
            await console.ShowsAsync($"{view} that you may read match. The user shop has the read permission only on");
        }
    }

    [Fact]
    public async Task Commands_for_the_next_number_send_the_token()
    {
        await CallAsync("POST sequences/tickets/next");
        await using var console = await OpenAsync("users");
        var token = await CreateUserAsync(console, ("Name", "boss"));
        await console.GoToAsync("sequences/tickets");
        var commands = console.Card("Request the next number").Locator("pre");

        Assert.Matches("\"first\":2,", await RunShellAsync(await commands.First.InnerTextAsync(), token));
        Assert.Equal("3", await RunShellAsync(await commands.Last.InnerTextAsync(), token));
    }

    [Fact]
    public async Task New_token_is_shown_even_if_the_response_is_lost()
    {
        await using var console = await OpenAsync("users");
        await console.Page.RouteAsync("**/users/boss*", async route =>
        {
            await route.FetchAsync();
            await console.Page.Keyboard.PressAsync("Escape");
            await route.AbortAsync();
        });
        await console.SignInAsync(await CreateUserAsync(console, ("Name", "boss")));
        await console.ListsAsync("boss (you)");
    }

    [Fact]
    public async Task Keyboard_alone_can_delete_a_node_but_only_with_its_name()
    {
        await CallAsync("PUT nodes/app");
        await using var console = await OpenAsync("sequences");
        var keyboard = console.Page.Keyboard;
        await ActivateAsync(console.Link("Tree"));
        await ActivateAsync(console.Link("app"));
        await ActivateAsync(console.Button("Delete"));
        await keyboard.TypeAsync("/ap\n");
        await Expect(console.Dialog.Locator("button.primary")).ToBeDisabledAsync();
        await keyboard.PressAsync("Escape");
        await Expect(console.Button("Delete")).ToBeFocusedAsync();
        await keyboard.PressAsync("Enter");
        await console.Page.GoBackAsync();
        await Expect(console.Dialog).ToBeHiddenAsync();

        await ActivateAsync(console.Link("app"));
        await ActivateAsync(console.Button("Delete"));
        await keyboard.TypeAsync("/app\n");
        await console.ShowsAsync("only its built-in nodes");

        async Task ActivateAsync(ILocator control)
        {
            await Eventually.TrueAsync($"the Tab key reaches {control}", async () =>
            {
                await keyboard.PressAsync("Tab");
                return await control.EvaluateAsync<bool>("element => element === document.activeElement");
            });
            await keyboard.PressAsync("Enter");
        }
    }

    [Fact]
    public async Task Console_works_below_a_path_of_a_proxy_that_adds_the_token()
    {
        Prerequisite.Require(File.Exists("/usr/sbin/haproxy"), "the package haproxy");
        var token = (await Cluster.RunOrdoAndGetOutputAsync("user", "create", "boss", "--admin", "")).Single();
        var address = $"127.0.0.1:{TestPortAllocator.AllocateTcp()}";
        File.WriteAllLines(
            Path.Combine(Cluster.WorkingDirectory, "proxy.conf"),
            [
                "listen ordo",
                "mode http",
                $"bind {address}",
                @"http-request replace-path /tools/ordo(.*) \1",
                $"http-request set-header Authorization 'Bearer {token}'",
                $"server member {Address}",
            ]
        );
        await using var proxy = TestChildProcess.Start(
            Cluster.WorkingDirectory,
            "/usr/sbin/haproxy",
            ["-db", "-f", "proxy.conf"]
        );
        using var probe = new MemberHttpClient(1, address);
        await Eventually.TrueAsync("the proxy forwards requests", probe.IsReadyAsync);

        await using var console = await OpenAsync("overview", $"{address}/tools/ordo");
        await console.ShowsAsync("Throughput");
        await console.Link("Sequences").ClickAsync();
        await console.RunAsync("Create sequence", ("Name", "tickets"));
        await console.Page.ReloadAsync();
        await console.ShowsAsync("none yet");
        await Expect(console.Header).ToContainTextAsync("boss");
        await Expect(console.Button("Sign out")).ToHaveCountAsync(0);
    }

    private static async Task<string> CreateUserAsync(ConsolePage console, params (string, string)[] fields)
    {
        await console.Button("Create user").ClickAsync();
        await console.SubmitAsync(fields);
        var token = await console.Dialog.Locator("pre").InnerTextAsync();
        await console.Button("Close").ClickAsync();
        return token;
    }
}
