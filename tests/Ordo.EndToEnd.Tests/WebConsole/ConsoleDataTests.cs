using System.Text.Json;
using Microsoft.Playwright;
using Ordo.Browser;
using Ordo.Client;
using static Microsoft.Playwright.Assertions;

namespace Ordo.EndToEnd.Tests.WebConsole;

/// <summary>Tests the console's views of sequences, registers, topics, locks and the tree.</summary>
[Part(TestPart.Variants)]
public sealed class ConsoleDataTests(ChromiumFixture chromium) : ConsoleTest(chromium)
{
    private const string Html = "<img src=x onerror=alert(1)>";

    [Fact]
    public async Task Sequences_can_be_created_edited_searched_and_closed()
    {
        await using var console = await OpenAsync("sequences");
        await console.ShowsAsync("ordo next tickets");
        await console.Button("Create sequence").ClickAsync();
        await console.Dialog.GetByLabel("Numbering restarts").SelectOptionAsync("year");
        await console.SubmitAsync(("Name", "invoices"), ("Format", "INV"));
        await Expect(console.Dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync("{id");
        await console.AssertAccessibleAsync();
        await console.SubmitAsync(("Format", "INV-{yyyy}-{id:000}"));
        await console.ShowsAsync("A period begins with its first number");

        await CallAsync("POST sequences/invoices/next?date=2026-05-01&count=7");
        await console.RunAsync("Edit format", ("Format", "RE-{yyyy}-{id}"));
        await console.RunAsync("Edit key retention", ("Key retention", "36h"));
        await console.ShowsAsync("RE-{yyyy}-{id} from 2027");
        await console.ShowsAsync("36 hours");
        await console.RunAsync("Close 2026", ("confirm", "2026"));
        await console.ShowsAsync("2026 closed INV-2026-007");
        await console.AssertAccessibleAsync();
        await console.RunAsync("Reopen 2026", ("confirm", "2026"));
        await console.ShowsAsync("2026 open");

        // A JavaScript number would round this ID.
        var longName = new string('x', 200);
        await console.GoToAsync("sequences");
        await console.RunAsync("Create sequence", ("Name", longName));
        await AdvanceAsync(console, longName, "9007199254740992", "9,007,199,254,740,992 numbers");
        Assert.Equal(9007199254740993, (await CallAsync($"POST sequences/{longName}/next")).FirstIssuedId);
        await Task.WhenAll(Enumerable.Range(0, 50).Select(i => CallAsync($"POST sequences/a{i}/next")));
        await console.GoToAsync("sequences");
        await console.Link("Next page").ClickAsync();
        await console.ListsAsync("invoices", longName);
        await console.ShowsAsync("9007199254740993");
        await console.AssertAccessibleAsync();
        await console.SearchAsync("VOICE");
        await console.ListsAsync("invoices");
        await console.Page.ReloadAsync();
        await console.ListsAsync("invoices");
        await console.ShowsAsync("INV-2026-007");
    }

    [Fact]
    public async Task Restored_sequence_is_shown_as_suspended_and_advancing_affects_only_one_period()
    {
        await CallAsync("PUT sequences/invoices", """{"format":"R-{yyyy}-{id}","period":"year"}""");
        await CallAsync("POST sequences/invoices/next?date=2026-05-01");
        await Cluster.RunOrdoAndGetOutputAsync("backup", "ordo.backup");
        await Cluster.ReplaceWithBackupAsync("ordo.backup");
        await using var console = await OpenAsync("overview");
        await console.ShowsAsync("1 sequence and new sequence names are suspended");
        await console.ShowsAsync("export all numbers that are in use");
        await console.GoToAsync("sequences");
        await console.ShowsAsync("invoices suspended");
        await console.Link("invoices").ClickAsync();

        await AdvanceAsync(console, "invoices", "R-2026-41", "40 numbers, starting with R-2026-2");
        await console.ShowsAsync("2026 suspended R-2026-41");
        await console.AssertAccessibleAsync();
        await console.RunAsync("Advance", ("Continue after", "R-2026-5"), ("Reason", "Import"));
        await Expect(console.Page.GetByText("Nothing changed. The next number is R-2026-42.")).ToBeVisibleAsync();

        (await Cluster.GetMemberClient(1).ResumeAsync(["invoices,R-2026-41"], "--all")).AssertSuccess();
        await console.ShowsAsync("2026 open");
        await Expect(console.Main).Not.ToContainTextAsync("suspended");
        Assert.Equal(1, (await CallAsync("POST sequences/invoices/next?date=2027-01-01")).FirstIssuedId);
    }

    [Fact]
    public async Task Series_can_be_previewed_filtered_and_exported_for_Excel()
    {
        await CallAsync("PUT sequences/receipts", """{"format":"{series}-{yy}Q{q}-{id}","period":"quarter"}""");
        await CallAsync("POST sequences/receipts/next?date=2026-05-01&series=BER&count=2");
        await CallAsync("POST sequences/receipts/next?date=2026-05-01&series=MUC");
        await using var console = await OpenAsync("sequences/receipts");
        await console.Button("Preview").ClickAsync();
        await console.Dialog.GetByLabel("Document date").FillAsync("2026-06-30");
        await console.Dialog.GetByLabel("Series").FillAsync("BER");
        await console.SubmitAsync();
        await Expect(console.Dialog).ToContainTextAsync("BER-26Q2-3");
        await console.Page.ReloadAsync();

        await console.Link("BER").ClickAsync();
        await console.ListsAsync("BER-26Q2-2", "BER-26Q2-1");
        await console.Button("Export CSV").ClickAsync();
        await console.Dialog.GetByLabel("Byte order mark").CheckAsync();
        await console.Dialog.GetByLabel("Semicolons").CheckAsync();
        var download = await console.Page.RunAndWaitForDownloadAsync(() => console.SubmitAsync());
        var csv = System.Text.Encoding.UTF8.GetString(File.ReadAllBytes(await download.PathAsync()));
        Assert.Matches("^\uFEFFnumber;.*\nBER-26Q2-1;.*\nBER-26Q2-2;.*\n$", csv);

        await console.Page.ReloadAsync();
        await CheckAgainstListAsync(console, "BER-26Q2-1\nBER-26Q2-2"u8.ToArray());
        await Expect(console.Dialog).ToContainTextAsync("Checked 2 numbers and found 0 differences");
        await console.Page.ReloadAsync();

        await console.Main.GetByLabel("Series").SelectOptionAsync("");
        await console.ListsAsync("MUC-26Q2-1", "BER-26Q2-2", "BER-26Q2-1");
        await console.SearchAsync("BER-26Q2-1");
        await console.ListsAsync("BER-26Q2-1");
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Register_can_be_paged_searched_voided_exported_and_checked()
    {
        await CallAsync("POST sequences/plain/next");
        await using var console = await OpenAsync("sequences");
        await console.ListsAsync("plain");
        await Expect(console.Link("Open register of plain")).ToBeHiddenAsync();
        await console.Main.GetByLabel("Kind").SelectOptionAsync("true");
        await console.ShowsAsync("ordo seq create invoices");
        await CallAsync("PUT sequences/invoices", """{"format":"{yyyy}/{id}","period":"year"}""");
        await CallAsync("POST sequences/invoices/next?date=2025-05-01&count=48");
        await CallAsync("POST sequences/invoices/next?date=2026-05-01&count=3");
        await CallAsync("POST sequences/invoices/next?date=2026-05-01", """{"idempotencyKey":"2"}""");
        await console.Page.ReloadAsync();
        await console.ListsAsync("invoices");
        await console.Link("Open register of invoices").ClickAsync();
        await Expect(console.Page).ToHaveTitleAsync($"Register of invoices · {Address} · Ordo");
        await console.Link("Next page").ClickAsync();
        await console.ListsAsync("2025/2", "2025/1");
        await console.SearchAsync("2");
        await console.ListsAsync("2026/4", "2026/2", "2025/2");
        await console.SearchAsync("2026/3");
        await console.ListsAsync("2026/3");

        await console.RunAsync("Void 2026/3", ("Reason", Html), ("confirm", "2026/3"));
        await console.ShowsAsync(Html);
        await console.SearchAsync("");
        await console.Main.GetByLabel("Period").SelectOptionAsync("2026");
        await console.ListsAsync("2026/4", "2026/3", "2026/2", "2026/1");
        await console.AssertAccessibleAsync();
        await console.Main.GetByLabel("Status").SelectOptionAsync("void");
        await console.ListsAsync("2026/3");
        var exported = File.ReadAllLines(await console.DownloadAsync("Export CSV"));
        Assert.Equal(["number", "2026/3"], exported.Select(line => line.Split(',')[0]));

        var list =
            "\uFEFFnumber;sequence\r\n2025/1;invoices\r\n\"2026/1\";invoices\n2026/2;invoices\n"
            + string.Concat(Enumerable.Repeat("2026/4;other\n", 10_000))
            + "2026/2;invoices\n2026/3;invoices\n2026/9;invoices";
        await CheckAgainstListAsync(console, System.Text.Encoding.Unicode.GetBytes(list));
        await Expect(console.Dialog).ToContainTextAsync("the same format: 10,000 (lines 5, 6,");
        await Expect(console.Dialog).ToContainTextAsync("Checked 4 numbers and found 4 differences");
        await Expect(console.Dialog.GetByRole(AriaRole.Cell))
            .ToContainTextAsync([
                "2026/2",
                "2 times",
                "2026/9",
                "in use, but not in the register",
                "2026/3",
                "but void",
                "2026/4",
                "issued, but not in use",
            ]);
    }

    [Fact]
    public async Task Check_offers_the_columns_counts_each_kind_and_downloads_all_differences()
    {
        await CallAsync("PUT sequences/invoices", """{"format":"R-{id}"}""");
        await CallAsync("POST sequences/invoices/next?date=2026-05-01&count=300");
        await using var console = await OpenAsync("sequences/invoices/register");
        await CheckAgainstListAsync(console, "Sales\nInvoice;Credits\nR-1;\nR-2;R-1\nR-2;\n=1+1;\n"u8.ToArray());

        var choice = console.Dialog.GetByLabel("The column that has the numbers");
        await Expect(choice.Locator("option")).ToHaveTextAsync(["", "Invoice", "Credits"]);
        await choice.SelectOptionAsync("Invoice");
        await console.SubmitAsync();
        await Expect(console.Dialog.Locator("dd")).ToHaveTextAsync(["1", "1", "0", "298"]);
        await Expect(console.Dialog.Locator("tbody tr")).ToHaveCountAsync(200);
        await console.AssertAccessibleAsync();

        var lines = File.ReadAllLines(await console.DownloadAsync("Download the list"));
        Assert.Equal(301, lines.Length);
        Assert.Equal(["number", "R-2", "'=1+1", "R-3"], lines[..4].Select(line => line.Split(',')[0]));
    }

    [Fact]
    public async Task Skipped_range_is_one_row_and_needs_no_documents_and_its_history_survives_a_purge()
    {
        await CallAsync("PUT sequences/invoices", """{"format":"{yyyy}/{id}","period":"year"}""");
        await CallAsync("POST sequences/invoices/next?date=2026-05-01", """{"reference":"order-7"}""");
        await CallAsync("POST sequences/invoices/advance", """{"afterNumber":"2026/99","reason":"Import"}""");
        await CallAsync("POST sequences/invoices/next?date=2026-06-01");
        await using var console = await OpenAsync("sequences/invoices/register");
        await console.ListsAsync("2026/100", "2026/2 to 2026/99", "2026/1");
        await console.Main.GetByLabel("From date").FillAsync("2026-05-02");
        await console.ListsAsync("2026/100", "2026/2 to 2026/99");
        await console.Main.GetByLabel("Status").SelectOptionAsync("exceptions");
        await console.ListsAsync("2026/2 to 2026/99");
        await console.GoToAsync("sequences/invoices/register?reference=order-7");
        await console.ListsAsync("2026/1");
        await CheckAgainstListAsync(console, "2026/1\n2026/50\n2026/100\n2026/101"u8.ToArray());
        await Expect(console.Dialog.Locator("td:first-child")).ToHaveTextAsync("2026/101");
        await console.Button("Close").ClickAsync();

        await CallAsync("POST sequences/invoices/periods/2026/close");
        await CallAsync("DELETE sequences/invoices?purge=true");
        await console.GoToAsync("sequences?search=invoices");
        await console.Link("Show the history of the name invoices").ClickAsync();
        await console.ShowsAsync("allows its numbers to repeat. Its last number was 2026/100.");
        await console.ShowsAsync("The reason was \"Import\".");
    }

    [Fact]
    public async Task Topic_shows_new_messages_and_lag_and_can_move_a_cursor()
    {
        await using var console = await OpenAsync("topics");
        await console.ShowsAsync("ordo topic publish");
        await console.RunAsync("Publish", ("Topic name", "orders"), ("Message", Html), ("Headers", "a=1, b=x=ü"));
        await console.ListsAsync("orders");
        await console.AssertAccessibleAsync();
        await console.Link("orders").ClickAsync();
        await console.ShowsAsync($"{Html} a: 1 b: x=ü");

        await PublishOrdersAsync(count: 18);
        foreach (var letter in "abcde")
        {
            await CallAsync("POST topics/orders/messages", new string(letter, 1_000_000));
        }

        await console.ListsAsync(Enumerable.Range(5, 20).Reverse().Select(offset => $"{offset}"));
        await console.Link("Older").ClickAsync();
        await console.ListsAsync("4", "3", "2", "1");

        await CallAsync("PUT topics/orders/consumers/mailer?offset=5");
        await CallAsync("PATCH topics/orders?maxMessages=1000");
        await console.ShowsAsync("Retention 1,000 messages");
        await console.ShowsAsync("mailer behind 5 20");
        await console.RunAsync("Move mailer", ("Next offset", "2"), ("confirm", "mailer"));
        await console.ShowsAsync("mailer behind 2 23");
        await console.RunAsync("Go to offset", ("Offset", "2"));
        await console.ListsAsync("mailer", "2", "1");
        await console.RunAsync("Go to time", ("Time", "2000-01-01 08:00"));
        await console.ListsAsync("mailer", "1");
        await console.AssertAccessibleAsync();
    }

    [Fact]
    public async Task Operator_sees_why_a_consumer_fails_and_replays_its_dead_letters()
    {
        const string Error = $"Unknown product {Html}";
        var token = TestContext.Current.CancellationToken;
        await using var client = TestClient.Create(Address);
        await Cluster.RunOrdoAndGetOutputAsync("topic", "publish", "orders", "order 1", "--header", "tenant=acme");
        await CallAsync("POST topics/orders/messages", "order 2");
        var billing = client.GetTopic("orders").GetConsumer("billing");
        await billing.CreateAsync(cancellationToken: token);
        await billing.DeadLetterAsync((await FetchAsync()).AckId!, "orders.dead", 5, Error, token);
        await billing.RecordAttemptsAsync((await FetchAsync()).AckId!, 2, Error, token);

        await using var console = await OpenAsync("topics/orders");
        await console.ShowsAsync($"billing retrying 2 attempts. {Error}");
        await console.AssertAccessibleAsync();
        await console.Link("1 in orders.dead").ClickAsync();
        foreach (var header in new[] { "topic: orders", "offset: 1", "consumer: billing", "attempts: 5" })
        {
            await console.ShowsAsync($"ordo-dead-letter-{header}");
        }

        await console.ShowsAsync($"ordo-dead-letter-error: {Error}");
        await console.ShowsAsync("tenant: acme");
        await console.AssertAccessibleAsync();

        await billing.AcknowledgeAsync((await FetchAsync()).AckId!, token);
        await console.Page.GoBackAsync();
        await console.RunAsync("Replay billing");
        await console.ShowsAsync("billing replaying");
        var replayed = await FetchAsync();
        Assert.Equal("order 1", replayed.Text);
        await billing.AcknowledgeAsync(replayed.AckId!, token);
        await console.ShowsAsync("billing caught up");

        async Task<TopicMessage> FetchAsync() => (await billing.FetchAsync(cancellationToken: token)).Messages[0];
    }

    [Fact]
    public async Task Paused_messages_stay_visible_after_retention_has_trimmed_them()
    {
        await CallAsync("PUT topics/orders?maxMessages=2");
        await PublishOrdersAsync(count: 2);
        await using var console = await OpenAsync("topics/orders");
        await console.Link("Pause").ClickAsync();
        await Expect(console.Link("Follow")).ToBeVisibleAsync();
        foreach (var offsets in new[] { "3 to 4", "5 to 6" })
        {
            await PublishOrdersAsync(count: 2);
            await console.ShowsAsync(offsets);
        }

        await console.ListsAsync("2", "1");
        await console.Page.ReloadAsync();
        await console.ShowsAsync("before offset 5 have been trimmed");
        await console.Link("Follow").ClickAsync();
        await console.ListsAsync("6", "5");
    }

    [Fact]
    public async Task Publishing_again_after_a_lost_response_does_not_duplicate_the_message()
    {
        await using var console = await OpenAsync("topics");
        await console.Page.RouteAsync(
            "**/publish*",
            async route =>
            {
                await route.FetchAsync();
                await route.AbortAsync();
            },
            new() { Times = 1 }
        );
        await console.Button("Publish").ClickAsync();
        await console.SubmitAsync(("Topic name", "orders"));
        await Expect(console.Dialog).ToContainTextAsync("may have taken effect");
        await console.SubmitAsync();
        await Expect(console.Dialog).ToBeHiddenAsync();
        Assert.Equal(1, (await CallAsync("GET topics/orders")).BodyJson.GetProperty("lastOffset").GetInt32());
    }

    [Fact]
    public async Task Lock_shows_holders_waiters_and_time_left_and_a_lease_can_be_revoked()
    {
        await using var console = await OpenAsync("locks");
        await console.ShowsAsync("ordo lock nightly");
        var holder = (await CallAsync("POST leases?ttl=1000s")).BodyJson.GetProperty("id");
        var waiter = (await CallAsync("POST leases?ttl=3000s")).BodyJson.GetProperty("id");
        await CallAsync($"POST locks/job/acquire?leaseId={holder}&value={Uri.EscapeDataString(Html)}");
        await CallAsync($"POST locks/job/acquire?leaseId={waiter}&value=second&enqueue=true");
        await console.ShowsAsync($"job {Html} 9"); // The countdown has passed 999 seconds.
        await console.AssertAccessibleAsync();
        await console.Link("job").ClickAsync();
        await console.ListsAsync("holding", "waiting");
        await console.AssertAccessibleAsync();
        await console.RunAsync($"Revoke lease {holder}", ("confirm", "job"));
        await console.ShowsAsync("Revoked holders 1");
    }

    [Fact]
    public async Task Reservation_of_a_lock_can_be_deleted()
    {
        await Cluster.RunOrdoAndGetOutputAsync("lock", "job", "--hold-at-least", "1h", "--", "true");
        await using var console = await OpenAsync("locks");
        await console.ShowsAsync("job reserved until");
        await console.Link("job").ClickAsync();
        await console.RunAsync("Delete reservations", ("confirm", "job"));
        await console.ShowsAsync("This lock is not in use.");
    }

    [Fact]
    public async Task Tree_updates_live_and_an_edit_keeps_the_line_endings()
    {
        const string Name = Html + " 100%2F?#ü";
        await using var console = await OpenAsync("tree");
        await console.ShowsAsync("ordo node create");
        await console.RunAsync("Create node", ("Path", $"/{Name}"), ("Data", Html));
        await Expect(console.Card("Data")).ToContainTextAsync(Html);
        await console.ShowsAsync("world anyone read, write, create, delete, admin");
        await console.AssertAccessibleAsync();

        var node = $"nodes/{Uri.EscapeDataString(Name)}";
        await CallAsync($"PATCH {node}", """{"data":"one\r\ntwo"}""");
        await console.ShowsAsync("one two");
        await console.RunAsync("Edit", ("Data", "one\nthree"));
        Assert.Equal("one\r\nthree", (await CallAsync($"GET {node}")).BodyJson.GetProperty("data").GetString());

        await CallAsync($"PATCH {node}", """{"dataBase64":"AAAA"}""");
        await console.ShowsAsync("Base64 AAAA");
        await console.RunAsync("Edit", ("Data", "b2s="));
        await console.ShowsAsync("Data Download ok");
        await console.RunAsync("Delete", ("confirm", $"/{Name}"));
        await console.ShowsAsync("only its built-in nodes");
        await console.GoToAsync("tree/%2E%2E/%2E%2E/cluster");
        await console.ShowsAsync("cannot be used in a URL");
    }

    private async Task PublishOrdersAsync(int count)
    {
        var messages = Enumerable.Repeat(new { data = "order" }, count);
        await CallAsync("POST topics/orders/publish", JsonSerializer.Serialize(new { messages }));
    }

    private static async Task AdvanceAsync(ConsolePage console, string name, string after, string expectedPreview)
    {
        await console.Button("Advance").ClickAsync();
        await console.SubmitAsync(("Continue after", after), ("Reason", "Import"));
        await Expect(console.Dialog).ToContainTextAsync(expectedPreview);
        await console.SubmitAsync(("confirm", name));
        await Expect(console.Dialog).ToBeHiddenAsync();
    }

    private static async Task CheckAgainstListAsync(ConsolePage console, byte[] list)
    {
        var file = new FilePayload
        {
            Name = "list.csv",
            MimeType = "text/csv",
            Buffer = list,
        };
        await console.Button("Check numbers in use").ClickAsync();
        await console.Dialog.GetByLabel("The numbers").SetInputFilesAsync(file);
        await console.SubmitAsync();
    }
}
