using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Microsoft.Data.Sqlite;

namespace Ordo.Samples.Tests;

/// <summary>The shop as a process: its invoices have no gap, whatever becomes of its transactions.</summary>
public sealed class ShopTests : IDisposable
{
    private const string RefuseInvoices =
        "CREATE TRIGGER refuse BEFORE INSERT ON documents BEGIN SELECT RAISE(ABORT, 'no paper'); END";

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Orders_get_the_next_invoice_and_the_same_order_gets_the_same_one()
    {
        await using var shop = Start();
        using var web = await shop.WebAsync();
        var first = await OrderAsync(web, "o-1");
        Assert.Equal(
            (Invoice(1), "o-1", "Ada", 1250, null),
            (first.Number, first.OrderId, first.Customer, first.Cents, first.TakesBack)
        );
        Assert.Equal(Invoice(2), (await OrderAsync(web, "o-2")).Number);
        Assert.Equal(first, await OrderAsync(web, "o-1"));
        Assert.Equal(["o-1", "o-2"], (await BookAsync(web)).Select(invoice => invoice.OrderId));
        Assert.Contains(
            "<title>Shop</title>",
            await web.GetStringAsync(new Uri("/", UriKind.Relative), Cancellation),
            StringComparison.Ordinal
        );
        Assert.Equal("Healthy", await web.GetStringAsync(new Uri("/health", UriKind.Relative), Cancellation));
        using var wrong = await PostAsync(web, "o 1");
        Assert.Equal(HttpStatusCode.BadRequest, wrong.StatusCode);
        Assert.Equal(0, await shop.StopAsync());
    }

    [Fact]
    public async Task An_order_whose_transaction_rolled_back_gets_its_number_when_it_is_sent_again_and_there_is_no_gap()
    {
        await using var shop = Start();
        using var web = await shop.WebAsync();
        Assert.Equal(Invoice(1), (await OrderAsync(web, "o-1")).Number);
        Execute(RefuseInvoices);
        using (var failed = await PostAsync(web, "o-2"))
        {
            Assert.Equal(HttpStatusCode.ServiceUnavailable, failed.StatusCode);
        }

        Assert.Single(await BookAsync(web));
        Execute("DROP TRIGGER refuse");
        Assert.Equal(Invoice(3), (await OrderAsync(web, "o-3")).Number); // 2 belongs to the order that failed, whoever comes meanwhile.
        Assert.Equal(Invoice(2), (await OrderAsync(web, "o-2")).Number);
        Assert.Equal(
            [Invoice(1), Invoice(2), Invoice(3)],
            (await BookAsync(web)).Select(invoice => invoice.Number).Order()
        );
    }

    [Fact]
    public async Task An_order_given_up_leaves_a_void_number_with_its_reason_and_an_invoice_is_taken_back_by_a_credit_note()
    {
        var port = FreePorts.Tcp();
        await using var cluster = RunningSample.Start(
            "Worker",
            _folder["cluster"],
            "--Every",
            "1.00:00:00",
            $"--Ordo:apiPort={port}"
        );
        await cluster.LineAsync("ticket 1");
        await using var shop = Start($"--Ordo:Endpoints:0=127.0.0.1:{port}");
        using var web = await shop.WebAsync();
        Execute(RefuseInvoices);
        (await PostAsync(web, "o-1")).Dispose();
        Execute("DROP TRIGGER refuse");
        Assert.Equal(Invoice(2), (await OrderAsync(web, "o-2")).Number);
        for (var times = 0; times < 2; times++)
        {
            using var givenUp = await CancelAsync(web, "o-1");
            Assert.Equal(HttpStatusCode.NoContent, givenUp.StatusCode);
            using var takenBack = await CancelAsync(web, "o-2");
            var credit = await DocumentOf(takenBack);
            Assert.Equal((Invoice(1, "CN"), Invoice(2), -1250), (credit.Number, credit.TakesBack, credit.Cents));
        }

        using var again = await PostAsync(web, "o-1");
        Assert.Equal(HttpStatusCode.Conflict, again.StatusCode); // An order that was given up is not placed by sending it again.
        Assert.Equal(Invoice(3), (await OrderAsync(web, "o-3")).Number);
        Assert.Equal(
            [Invoice(2), Invoice(1, "CN"), Invoice(3)],
            (await BookAsync(web)).Select(document => document.Number)
        );

        using var api = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        var register = await api.GetStringAsync(
            new Uri($"/v1/sequences/invoices/register?number={Invoice(1)}", UriKind.Relative),
            Cancellation
        );
        Assert.Contains("\"reason\":\"order o-1: no answer\"", register, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Numbers_that_are_used_up_are_no_reason_to_send_the_order_again()
    {
        var port = FreePorts.Tcp();
        await using var cluster = RunningSample.Start(
            "Worker",
            _folder["cluster"],
            "--Every",
            "1.00:00:00",
            $"--Ordo:apiPort={port}"
        );
        await cluster.LineAsync("ticket 1");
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
            Cancellation
        );
        created.EnsureSuccessStatusCode();
        await using var shop = Start($"--Ordo:Endpoints:0=127.0.0.1:{port}");
        using var web = await shop.WebAsync();
        Assert.Equal(Invoice(long.MaxValue - 1), (await OrderAsync(web, "o-1")).Number);
        using var refused = await PostAsync(web, "o-2");
        Assert.Equal(HttpStatusCode.Conflict, refused.StatusCode);
        Assert.DoesNotContain("again", await refused.Content.ReadAsStringAsync(Cancellation), StringComparison.Ordinal);
    }

    [Fact]
    public async Task After_a_crash_the_shop_goes_on_where_it_was()
    {
        await using (var shop = Start())
        {
            using var web = await shop.WebAsync();
            Execute(RefuseInvoices);
            (await PostAsync(web, "o-1")).Dispose();
            await shop.KillAsync();
        }

        Execute("DROP TRIGGER refuse");
        await using var again = Start();
        using var there = await again.WebAsync();
        Assert.Equal(Invoice(2), (await OrderAsync(there, "o-2")).Number);
        Assert.Equal(Invoice(1), (await OrderAsync(there, "o-1")).Number);
    }

    [Fact]
    public async Task With_a_cluster_named_it_takes_its_numbers_there()
    {
        var port = FreePorts.Tcp();
        await using var cluster = RunningSample.Start(
            "Worker",
            _folder["cluster"],
            "--Every",
            "1.00:00:00",
            $"--Ordo:apiPort={port}"
        );
        await cluster.LineAsync("ticket 1");
        await using var shop = Start($"--Ordo:Endpoints:0=127.0.0.1:{port}");
        using var web = await shop.WebAsync();
        Assert.Equal(Invoice(1), (await OrderAsync(web, "o-1")).Number);
        Assert.Equal(Invoice(1), (await OrderAsync(web, "o-1")).Number);
        Assert.Equal(Invoice(2), (await OrderAsync(web, "o-2")).Number);
        Assert.False(Directory.Exists(Path.Combine(_folder["shop"], "ordo-data")));
    }

    public void Dispose() => _folder.Dispose();

    private RunningSample Start(params string[] arguments) =>
        RunningSample.Start("Shop", _folder["shop"], ["--urls", "http://127.0.0.1:0", .. arguments]);

    private static Task<HttpResponseMessage> PostAsync(HttpClient web, string order) =>
        web.PostAsJsonAsync(
            "/orders",
            new
            {
                id = order,
                customer = "Ada",
                cents = 1250,
            },
            Cancellation
        );

    private static async Task<Document> OrderAsync(HttpClient web, string order)
    {
        using var answer = await PostAsync(web, order);
        return await DocumentOf(answer);
    }

    private static Task<HttpResponseMessage> CancelAsync(HttpClient web, string order) =>
        web.PostAsync(
            new Uri($"/orders/{order}/cancel?reason=no+answer", UriKind.Relative),
            content: null,
            Cancellation
        );

    /// <summary>A number of this year, which is that of the machine's time zone.</summary>
    private static string Invoice(long id, string kind = "INV") => $"{kind}-{DateTime.Now.Year}-{id:00000}";

    private static async Task<Document> DocumentOf(HttpResponseMessage answer)
    {
        var text = await answer.Content.ReadAsStringAsync(Cancellation);
        Assert.True(answer.IsSuccessStatusCode, text);
        return JsonSerializer.Deserialize<Document>(text, JsonSerializerOptions.Web)!;
    }

    private static async Task<IReadOnlyList<Document>> BookAsync(HttpClient web) =>
        (await web.GetFromJsonAsync<List<Document>>("/documents", Cancellation))!;

    /// <summary>Changes the shop's database behind its back, as a fault does.</summary>
    private void Execute(string sql)
    {
        using var connection = new SqliteConnection($"Data Source={Path.Combine(_folder["shop"], "shop.db")}");
        connection.Open();
        using var command = connection.CreateCommand();
#pragma warning disable CA2100 // The texts are this class's own.
        command.CommandText = sql;
#pragma warning restore CA2100
        command.ExecuteNonQuery();
    }

    private sealed record Document(
        string Number,
        DateOnly Date,
        string OrderId,
        string Customer,
        long Cents,
        string? TakesBack
    );
}
