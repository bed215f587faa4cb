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
    public async Task Concurrent_repetitions_issue_one_invoice_and_one_credit_note()
    {
        await using var shop = StartShop();
        using var http = await shop.WaitForUrlAndCreateClientAsync();
        using var unknown = await CancelOrderAsync(http, "o-1");
        Assert.Equal(HttpStatusCode.NotFound, unknown.StatusCode);

        var invoices = await Task.WhenAll(
            Enumerable.Range(0, 4).Select(_ => PlaceOrderAndGetInvoiceAsync(http, "o-1"))
        );

        // A repetition can be answered before the first request has stored the number.
        var invoice = Assert.Single(invoices.Distinct(), document => document.Number is not null);
        var responses = await Task.WhenAll(CancelOrderAsync(http, "o-1"), CancelOrderAsync(http, "o-1"));
        var note = Assert.Single(
            (await Task.WhenAll(responses.Select(ReadBillingDocumentAsync))).Distinct(),
            document => document.Number is not null
        );
        Assert.Equal(
            (FormatBillingDocumentNumber(1, "CN"), invoice.Number, -1250),
            (note.Number, note.CreditedInvoice, note.Cents)
        );
        Assert.Equal([invoice, note], await ListBillingDocumentsAsync(http));
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Audit_reports_a_deleted_invoice()
    {
        await using (var shop = StartShop())
        {
            using var http = await shop.WaitForUrlAndCreateClientAsync();
            await PlaceOrderAndGetInvoiceAsync(http, "o-1");
            await PlaceOrderAndGetInvoiceAsync(http, "o-2");
            await shop.StopAsync();
        }

        ExecuteSql("DELETE FROM Invoices WHERE OrderId = 'o-1'");
        await using var restarted = StartShop();
        await restarted.WaitForOutputLineAsync(
            $"{FormatBillingDocumentNumber(1)} in shop.acme.invoices: MissingInDatabase"
        );
    }

    [Theory]
    [Part(TestPart.Variants)]
    [InlineData("UPDATE Invoices SET Cents = 1 WHERE OrderId = 'o-2'")]
    [InlineData("DELETE FROM Invoices WHERE OrderId = 'o-1'")]
    public async Task Chain_reveals_a_changed_or_deleted_invoice(string sql)
    {
        await using var shop = StartShop();
        using var http = await shop.WaitForUrlAndCreateClientAsync();
        await PlaceOrderAndGetInvoiceAsync(http, "o-1");
        var second = await PlaceOrderAndGetInvoiceAsync(http, "o-2");
        ExecuteSql(sql);
        Assert.Equal(
            $$"""{"intact":false,"brokenAt":"{{second.Number}}"}""",
            await http.GetStringAsync(new Uri("/tenants/acme/chain", UriKind.Relative), TestCancellationToken)
        );
    }

    [Fact]
    public async Task Failed_order_and_a_crash_leave_no_gap()
    {
        await using (var shop = StartShop())
        {
            using var http = await shop.WaitForUrlAndCreateClientAsync();
            await PlaceOrderAndGetInvoiceAsync(http, "o-1");
            ExecuteSql(FailInsertsTriggerSql);
            using var failed = await PostOrderAsync(http, "o-2");
            Assert.Equal(HttpStatusCode.InternalServerError, failed.StatusCode);
            await shop.KillAsync();
        }

        ExecuteSql("DROP TRIGGER reject_insert");
        await using var restarted = StartShop();
        using var restartedHttp = await restarted.WaitForUrlAndCreateClientAsync();
        Assert.Equal(FormatBillingDocumentNumber(2), (await PlaceOrderAndGetInvoiceAsync(restartedHttp, "o-3")).Number);
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Uses_an_external_cluster_when_endpoints_are_configured()
    {
        var port = TestPortAllocator.AllocateTcp();
        await using var cluster = SampleAppProcess.StartWorkerAsCluster(_folder["cluster"], port);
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
        SampleAppProcess.Start(
            "Shop",
            _folder["shop"],
            ["--urls", "http://127.0.0.1:0", $"--Numbering:MaxWait={Eventually.DefaultTimeout}", .. arguments]
        );

    private static Task<HttpResponseMessage> PostOrderAsync(HttpClient http, string orderId) =>
        http.PostAsJsonAsync(
            "/tenants/acme/orders",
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
        http.PostAsync(
            new Uri($"/tenants/acme/orders/{orderId}/cancel", UriKind.Relative),
            content: null,
            TestCancellationToken
        );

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
        (await http.GetFromJsonAsync<List<BillingDocument>>("/tenants/acme/documents", TestCancellationToken))!;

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
        string? Number,
        DateOnly Date,
        string OrderId,
        string Customer,
        long Cents,
        string? CreditedInvoice
    );
}
