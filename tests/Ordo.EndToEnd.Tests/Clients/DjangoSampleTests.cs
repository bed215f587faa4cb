using System.Net;
using Microsoft.Data.Sqlite;

namespace Ordo.EndToEnd.Tests.Clients;

[Part(TestPart.ThirdParty)]
public sealed class DjangoSampleTests(ClientPackages packages) : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly MemberHttpClient _site = new(0, $"127.0.0.1:{TestPortAllocator.AllocateTcp()}");

    public void Dispose()
    {
        _site.Dispose();
        _folder.Dispose();
    }

    [Fact]
    [Kind(TestKind.Exclusive)]
    public async Task Invoices_have_no_gap_after_rollbacks_and_crashes()
    {
        Python.RequirePackages("django");
        await packages.InstallAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(1);
        var member = cluster.GetMemberClient(1);
        await member.CallAsync(HttpMethod.Put, "sequences/django.invoices?format=INV-{id}");
        await ManageAsync(member.ApiAddress, "migrate");
        await ManageAsync(member.ApiAddress, "makemigrations", "--check", "--dry-run");

        // The site crashes after the commit, while it cannot reach Ordo.
        await CrashAsync("127.0.0.1:1", () =>
            Eventually.TrueAsync("an invoice is committed", () => ReadInvoices().Count > 0)
        );

        // The site crashes after Ordo has issued numbers whose responses were lost.
        await using var proxy = new ResponseDroppingProxy(member.ApiPort);
        await CrashAsync(proxy.ListenAddress, async () =>
        {
            await member.WaitForIdAsync("django.invoices", 10);
            await proxy.DropResponsesAsync();
        });

        // The site crashes at arbitrary moments, while the periodic command competes with it.
        for (var crash = 1; crash <= 3; crash++)
        {
            var target = ReadInvoices().Count + 20;
            await using var command = Start(member.ApiAddress, "number_invoices");
            await CrashAsync(member.ApiAddress, () => member.WaitForIdAsync("django.invoices", target));
            (await command.WaitForResultAsync()).AssertSuccess();
        }

        await ManageAsync(member.ApiAddress, "number_invoices");

        var entries = (await member.CallAsync(HttpMethod.Get, "sequences/django.invoices/register"))![
            "entries"
        ]!.AsArray();
        var issued = entries.Select(entry => (Guid.Parse((string)entry!["idempotencyKey"]!), (string?)entry["number"]));
        Assert.Equal(issued.Order(), ReadInvoices().Order());
    }

    /// <summary>Starts the site, sends it invoices until the given moment, and kills it.</summary>
    private async Task CrashAsync(string ordo, Func<Task> waitForMoment)
    {
        await using var site = Start(ordo, "runserver", "--noreload", _site.ApiAddress);
        await Eventually.TrueAsync("the site rolls an invalid invoice back", async () =>
        {
            site.ThrowIfExited();
            return await PostAsync("-1") is { StatusCode: HttpStatusCode.BadRequest };
        });
        var load = Task.WhenAll(SendAsync(), SendAsync(), SendAsync());
        await waitForMoment();
        await site.KillAndWaitAsync();
        await load;

        async Task SendAsync()
        {
            for (var count = 1; count <= 300 && !site.HasExited; count++)
            {
                await PostAsync(count % 4 == 0 ? "-1" : "9.50");
            }
        }
    }

    private async Task<MemberHttpResponse?> PostAsync(string amount)
    {
        using var form = new FormUrlEncodedContent([new("customer", "Ada"), new("amount", amount)]);
        return await _site.TrySendAsync(HttpMethod.Post, "invoices", form);
    }

    private List<(Guid Key, string? Number)> ReadInvoices()
    {
        using var database = new SqliteConnection($"Data Source={_folder["billing.sqlite3"]};Pooling=false");
        database.Open();
        using var query = new SqliteCommand("SELECT number_key, number FROM billing_invoice", database);
        using var rows = query.ExecuteReader();
        var invoices = new List<(Guid, string?)>();
        while (rows.Read())
        {
            invoices.Add((Guid.Parse(rows.GetString(0)), rows[1] as string));
        }

        return invoices;
    }

    private async Task ManageAsync(string ordo, params string[] arguments)
    {
        await using var command = Start(ordo, arguments);
        (await command.WaitForResultAsync()).AssertSuccess();
    }

    private TestChildProcess Start(string ordo, params string[] arguments) =>
        TestChildProcess.Start(
            _folder.Path,
            packages.PythonPath,
            ["-B", Repository.GetFullPath("samples/Django/manage.py"), .. arguments],
            new Dictionary<string, string> { ["ORDO"] = ordo, ["DATABASE"] = _folder["billing.sqlite3"] }
        );
}
