using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Microsoft.Data.Sqlite;

namespace Ordo.Samples.Tests;

/// <summary>
/// Runs the Shop sample as a process, and checks that failed transactions leave no gaps in its invoice numbers.
/// </summary>
public sealed class ShopTests : IDisposable
{
    private const string FailInsertsTriggerSql =
        "CREATE TRIGGER reject_insert BEFORE INSERT ON Invoices BEGIN SELECT RAISE(ABORT, 'no paper'); END";

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Orders_get_consecutive_invoices_and_a_retry_gets_the_same_one()
    {
        await using var shop = StartShop();
        using var http = await shop.WaitForUrlAndCreateClientAsync();
        var first = await PlaceOrderAndGetInvoiceAsync(http, "o-1");
        Assert.Equal(
            (FormatBillingDocumentNumber(1), "o-1", "Ada", 1250, null),
            (first.Number, first.OrderId, first.Customer, first.Cents, first.CreditedInvoice)
        );
        Assert.Equal(FormatBillingDocumentNumber(2), (await PlaceOrderAndGetInvoiceAsync(http, "o-2")).Number);
        Assert.Equal(first, await PlaceOrderAndGetInvoiceAsync(http, "o-1"));
        Assert.Equal(["o-1", "o-2"], (await ListBillingDocumentsAsync(http)).Select(invoice => invoice.OrderId));
        Assert.Contains(
            "<title>Shop</title>",
            await http.GetStringAsync(new Uri("/", UriKind.Relative), TestCancellationToken),
            StringComparison.Ordinal
        );
        Assert.Equal("Healthy", await http.GetStringAsync(new Uri("/health", UriKind.Relative), TestCancellationToken));
        using var invalid = await PostOrderAsync(http, "o 1");
        Assert.Equal(HttpStatusCode.BadRequest, invalid.StatusCode);
        Assert.Equal(0, await shop.StopAsync());
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Retry_after_a_rolled_back_transaction_leaves_no_gap()
    {
        await using var shop = StartShop();
        using var http = await shop.WaitForUrlAndCreateClientAsync();
        Assert.Equal(FormatBillingDocumentNumber(1), (await PlaceOrderAndGetInvoiceAsync(http, "o-1")).Number);
        ExecuteSql(FailInsertsTriggerSql);
        using (var failed = await PostOrderAsync(http, "o-2"))
        {
            Assert.Equal(HttpStatusCode.InternalServerError, failed.StatusCode);
        }

        Assert.Single(await ListBillingDocumentsAsync(http));
        ExecuteSql("DROP TRIGGER reject_insert");
        // Number 2 stays reserved for the failed order.
        Assert.Equal(FormatBillingDocumentNumber(3), (await PlaceOrderAndGetInvoiceAsync(http, "o-3")).Number);
        Assert.Equal(FormatBillingDocumentNumber(2), (await PlaceOrderAndGetInvoiceAsync(http, "o-2")).Number);
        Assert.Equal(
            [FormatBillingDocumentNumber(1), FormatBillingDocumentNumber(2), FormatBillingDocumentNumber(3)],
            (await ListBillingDocumentsAsync(http)).Select(invoice => invoice.Number).Order()
        );
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Concurrent_repetitions_issue_one_invoice_and_one_credit_note()
    {
        await using var shop = StartShop();
        using var http = await shop.WaitForUrlAndCreateClientAsync();
        using var unknown = await CancelOrderAsync(http, "o-1");
        Assert.Equal(HttpStatusCode.NotFound, unknown.StatusCode);

        var invoices = await Task.WhenAll(
            Enumerable.Range(0, 4).Select(_ => PlaceOrderAndGetInvoiceAsync(http, "o-1"))
        );
        var invoice = Assert.Single(invoices.Distinct());
        var responses = await Task.WhenAll(CancelOrderAsync(http, "o-1"), CancelOrderAsync(http, "o-1"));
        var note = Assert.Single((await Task.WhenAll(responses.Select(ReadBillingDocumentAsync))).Distinct());
        Assert.Equal(
            (FormatBillingDocumentNumber(1, "CN"), invoice.Number, -1250),
            (note.Number, note.CreditedInvoice, note.Cents)
        );
        Assert.Equal([invoice, note], await ListBillingDocumentsAsync(http));
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Audit_voids_the_number_of_a_failed_order()
    {
        await using (var shop = StartShop())
        {
            using var http = await shop.WaitForUrlAndCreateClientAsync();
            ExecuteSql(FailInsertsTriggerSql);
            (await PostOrderAsync(http, "o-1")).Dispose();
            ExecuteSql("DROP TRIGGER reject_insert");
            await shop.StopAsync();
        }

        await using var restarted = StartShop("--Audit:VoidMissingNumbers=true", "--Audit:GracePeriod=00:00:00");
        using var restartedHttp = await restarted.WaitForUrlAndCreateClientAsync();
        var expected = $"Audit of {FormatBillingDocumentNumber(1)} for order o-1: Voided";
        await Eventually.TrueAsync(expected, () => restarted.AllOutputLines.Any(line => line.Trim() == expected));
        using var retry = await PostOrderAsync(restartedHttp, "o-1");
        Assert.Equal(HttpStatusCode.Conflict, retry.StatusCode);
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Exhausted_sequence_returns_a_server_error_without_a_retry_hint()
    {
        var port = TestPortAllocator.AllocateTcp();
        await using var cluster = SampleAppProcess.Start(
            "Worker",
            _folder["cluster"],
            "--Interval",
            "1.00:00:00",
            $"--Ordo:apiPort={port}"
        );
        await cluster.WaitForOutputLineAsync("ticket 1");
        using var api = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        using var created = await api.PutAsJsonAsync(
            new Uri("/v1/sequences/invoices", UriKind.Relative),
            new
            {
                format = "INV-{yyyy}-{id:00000}",
                period = "year",
                chronological = true,
                starts = new Dictionary<string, long> { [$"{DateTime.Now.Year}"] = long.MaxValue - 1 },
            },
            TestCancellationToken
        );
        created.EnsureSuccessStatusCode();
        await using var shop = StartShop($"--ConnectionStrings:ordo=127.0.0.1:{port}");
        using var http = await shop.WaitForUrlAndCreateClientAsync();
        Assert.Equal(
            FormatBillingDocumentNumber(long.MaxValue - 1),
            (await PlaceOrderAndGetInvoiceAsync(http, "o-1")).Number
        );
        using var rejected = await PostOrderAsync(http, "o-2");
        Assert.Equal(HttpStatusCode.InternalServerError, rejected.StatusCode);
        Assert.DoesNotContain(
            "again",
            await rejected.Content.ReadAsStringAsync(TestCancellationToken),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Numbering_resumes_after_a_crash()
    {
        await using (var shop = StartShop())
        {
            using var http = await shop.WaitForUrlAndCreateClientAsync();
            ExecuteSql(FailInsertsTriggerSql);
            (await PostOrderAsync(http, "o-1")).Dispose();
            await shop.KillAsync();
        }

        ExecuteSql("DROP TRIGGER reject_insert");
        await using var restarted = StartShop();
        using var restartedHttp = await restarted.WaitForUrlAndCreateClientAsync();
        Assert.Equal(FormatBillingDocumentNumber(2), (await PlaceOrderAndGetInvoiceAsync(restartedHttp, "o-2")).Number);
        Assert.Equal(FormatBillingDocumentNumber(1), (await PlaceOrderAndGetInvoiceAsync(restartedHttp, "o-1")).Number);
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Uses_an_external_cluster_when_endpoints_are_configured()
    {
        var port = TestPortAllocator.AllocateTcp();
        await using var cluster = SampleAppProcess.Start(
            "Worker",
            _folder["cluster"],
            "--Interval",
            "1.00:00:00",
            $"--Ordo:apiPort={port}"
        );
        await cluster.WaitForOutputLineAsync("ticket 1");
        await using var shop = StartShop($"--ConnectionStrings:ordo=127.0.0.1:{port}");
        using var http = await shop.WaitForUrlAndCreateClientAsync();
        Assert.Equal(FormatBillingDocumentNumber(1), (await PlaceOrderAndGetInvoiceAsync(http, "o-1")).Number);
        Assert.Equal(FormatBillingDocumentNumber(1), (await PlaceOrderAndGetInvoiceAsync(http, "o-1")).Number);
        Assert.Equal(FormatBillingDocumentNumber(2), (await PlaceOrderAndGetInvoiceAsync(http, "o-2")).Number);
        Assert.False(Directory.Exists(Path.Combine(_folder["shop"], "ordo-data")));
    }

    public void Dispose() => _folder.Dispose();

    private SampleAppProcess StartShop(params string[] arguments) =>
        SampleAppProcess.Start("Shop", _folder["shop"], ["--urls", "http://127.0.0.1:0", .. arguments]);

    private static Task<HttpResponseMessage> PostOrderAsync(HttpClient http, string orderId) =>
        http.PostAsJsonAsync(
            "/orders",
            new
            {
                id = orderId,
                customer = "Ada",
                cents = 1250,
            },
            TestCancellationToken
        );

    private static async Task<BillingDocument> PlaceOrderAndGetInvoiceAsync(HttpClient http, string orderId)
    {
        using var response = await PostOrderAsync(http, orderId);
        return await ReadBillingDocumentAsync(response);
    }

    private static Task<HttpResponseMessage> CancelOrderAsync(HttpClient http, string orderId) =>
        http.PostAsync(new Uri($"/orders/{orderId}/cancel", UriKind.Relative), content: null, TestCancellationToken);

    /// <summary>Formats a document number for the current year in the local time zone.</summary>
    private static string FormatBillingDocumentNumber(long id, string kind = "INV") =>
        $"{kind}-{DateTime.Now.Year}-{id:00000}";

    private static async Task<BillingDocument> ReadBillingDocumentAsync(HttpResponseMessage response)
    {
        var text = await response.Content.ReadAsStringAsync(TestCancellationToken);
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonSerializer.Deserialize<BillingDocument>(text, JsonSerializerOptions.Web)!;
    }

    private static async Task<IReadOnlyList<BillingDocument>> ListBillingDocumentsAsync(HttpClient http) =>
        (await http.GetFromJsonAsync<List<BillingDocument>>("/documents", TestCancellationToken))!;

    /// <summary>Changes the shop's database directly, to inject or remove a fault.</summary>
    private void ExecuteSql(string sql)
    {
        using var connection = new SqliteConnection($"Data Source={Path.Combine(_folder["shop"], "shop.db")}");
        connection.Open();
        using var command = connection.CreateCommand();
#pragma warning disable CA2100 // The SQL statements are constants in this class.
        command.CommandText = sql;
#pragma warning restore CA2100
        command.ExecuteNonQuery();
    }

    private sealed record BillingDocument(
        string Number,
        DateOnly Date,
        string OrderId,
        string Customer,
        long Cents,
        string? CreditedInvoice
    );
}
