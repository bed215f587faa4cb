using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;
using Ordo.Client;
using Ordo.EntityFrameworkCore;
using Ordo.EntityFrameworkCore.TestApp;

namespace Ordo.EndToEnd.Tests;

/// <summary>Checks the numbers and chains of an application after it, Ordo and PostgreSQL were killed.</summary>
[Kind(TestKind.Exclusive)]
public sealed class EntityFrameworkCrashTests : IAsyncLifetime
{
    private const string ProgramName = "Ordo.EntityFrameworkCore.TestApp";
    private const int InstanceCount = 3;
    private const int MemberCount = 3;
    private const int KilledExitCode = 137;
    private const int CommitsPerDroppedResponse = 101;
    private const int KillsPerPause = 4;
    private const int InvoicesPerWait = 200;

    private const string BlockedSessionsSql = """
        SELECT pid AS "Value" FROM pg_stat_activity
        WHERE wait_event_type = 'Lock' AND query_start < now() - interval '1 second'
        """;

    private readonly List<TestChildProcess> _startedInstances = [];
    private PostgresServer _postgres = null!;
    private CommitDroppingRelay _relay = null!;
    private OrdoServeCluster _cluster = null!;
    private OrdoClient _ordo = null!;

    /// <summary>The services for the checks. This host is never started, so it numbers nothing.</summary>
    private IHost _checker = null!;
    private int _commitCount;

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    private string[] Endpoints => [.. _cluster.MemberClients.Select(member => member.ApiAddress)];

    private IEnumerable<string> OutputLines => _startedInstances.SelectMany(instance => instance.OutputLines);

    public async ValueTask InitializeAsync()
    {
        _postgres = await PostgresServer.StartAsync();
        _relay = new CommitDroppingRelay(_postgres, () =>
            Interlocked.Increment(ref _commitCount) % CommitsPerDroppedResponse == 0
        );
        _cluster = await OrdoServeCluster.StartAsync(MemberCount);
        _ordo = TestClient.Create(Endpoints);
        _checker = BillingContext.CreateHost(
            options => options.UseNpgsql($"{_postgres.GetConnectionString()};Pooling=false"),
            _ordo
        );
        await using var context = BillingContext.Create(_checker);
        await context.Database.EnsureCreatedAsync(TestCancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await TestChildProcess.DisposeAllAsync(_startedInstances);
        _checker.Dispose();
        await _ordo.DisposeAsync();
        await _cluster.DisposeAsync();
        _relay.Dispose();
        await _postgres.DisposeAsync();
    }

    [Fact]
    public Task Kills_and_lost_commit_responses_leave_no_gap() =>
        RunAsync(invoiceCount: 600, tenantCount: 10, killCount: 3);

    [Fact(Timeout = OrdoTestFramework.LongTimeoutMs)]
    [Part(TestPart.Faults)]
    public Task Hundred_kills_leave_no_gap_in_a_hundred_thousand_invoices() =>
        RunAsync(invoiceCount: 100_000, tenantCount: 500, killCount: 100);

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Burst_of_synchronous_saves_succeeds_and_leaves_no_gap()
    {
        var instance = StartInstance(index: 0, tenantCount: 1, _postgres.GetConnectionString());
        await instance.WaitForOutputLineAsync(line => line == "ready");
        var stopwatch = Stopwatch.StartNew();
        await instance.WriteInputLineAsync("burst");
        await instance.WaitForOutputLineAsync(_ => instance.OutputLines.Count > InvoiceWorkload.BurstSize);
        Report($"The saves took {stopwatch.Elapsed.TotalSeconds:F1} s.");
        await AssertNoGapAsync(InvoiceWorkload.BurstSize, tenantCount: 1);
    }

    private static void Report(string line) => TestContext.Current.TestOutputHelper!.WriteLine(line);

    private static async Task AssertChainsFollowNumbersAsync(BillingContext context, IEnumerable<string> tenants)
    {
        var ledger = await context.Ledger.AsNoTracking().ToListAsync(TestCancellationToken);
        var linesByInvoice = ledger.ToLookup(line => line.InvoiceId);
        foreach (var tenant in tenants)
        {
            var chain = await context.Invoices.AsNoTracking().InStoredOrder(tenant).ToListAsync(TestCancellationToken);
            Assert.NotEmpty(chain);
            Invoice? previous = null;
            foreach (var (index, invoice) in chain.Index())
            {
                Assert.Equal($"2026/12/{index + 1}", invoice.Number);
                var hash = invoice.ComputeHash(previous, linesByInvoice[invoice.Id]);
                Assert.True(invoice.Hash == hash, $"{tenant} breaks at {invoice.Number}.");
                previous = invoice;
            }
        }
    }

    private async Task RunAsync(int invoiceCount, int tenantCount, int killCount)
    {
        // Every instance opens this draft before it is ready, so at least one race is certain.
        await using var context = BillingContext.Create(_checker);
        context.Add(new Invoice(id: 1, "tenant-0") { IsDraft = true });
        await context.SaveChangesAsync(TestCancellationToken);

        var random = new Random(TestSeed.Get());
        var database = _relay.Redirect(_postgres.GetConnectionString());
        var instances = Enumerable
            .Range(0, InstanceCount)
            .Select(index => StartInstance(index, tenantCount, database))
            .ToArray();
        await Task.WhenAll(instances.Select(instance => instance.WaitForOutputLineAsync(line => line == "ready")));
        List<string> victims = [];
        var invoicesPerKill = invoiceCount / killCount;
        for (var kill = 0; kill < killCount; kill++)
        {
            // Release the invoices in steps, and kill a process while they are being issued.
            var target = (kill + 1) * invoicesPerKill;
            await Task.WhenAll(instances.Select(instance => instance.WriteInputLineAsync($"{target}")));
            var index = random.Next(InstanceCount);
            var killAfterId = target - random.Next(invoicesPerKill / 2, invoicesPerKill);
            await instances[index]
                .WaitForNextOutputLineAsync(line =>
                    int.TryParse(line.Split(' ')[0], provider: null, out var id) && id > killAfterId
                );
            switch (kill % 3)
            {
                case 0:
                    victims.Add("application");
                    Assert.Equal(KilledExitCode, await instances[index].KillAndWaitAsync());
                    instances[index] = StartInstance(index, tenantCount, database);
                    await instances[index].WriteInputLineAsync($"{target}");
                    break;
                case 1:
                    var member = kill % 2 == 1 ? await _cluster.WaitForLeaderIdAsync() : random.Next(MemberCount) + 1;
                    victims.Add("member");
                    _cluster.GetMemberProcess(member).ThrowIfExited();
                    await _cluster.KillMemberAsync(member);
                    _cluster.StartMember(member);
                    break;
                default:
                    victims.Add("PostgreSQL");
                    await _postgres.KillAndRestartAsync();
                    break;
            }

            if ((kill + 1) % KillsPerPause == 0)
            {
                await PauseAsync(instances[(index + 1) % InstanceCount]);
            }
        }

        // One more step finalizes the last drafts.
        await Task.WhenAll(instances.Select(instance => instance.WriteInputLineAsync($"{invoiceCount}")));
        await _cluster.WaitUntilReadyAsync(1, 2, 3);
        await AssertNoGapAsync(invoiceCount, tenantCount);
        var ledger = context.Database.SqlQueryRaw<LedgerLine>("""SELECT * FROM "Ledger";""");
        Assert.Equal(
            Enumerable
                .Range(1, invoiceCount)
                .SelectMany(id => new[] { (id, -InvoiceWorkload.Cents), (id, InvoiceWorkload.Cents) }),
            (await ledger.ToListAsync(TestCancellationToken)).Select(line => (line.InvoiceId, line.Cents)).Order()
        );

        var events = OutputLines.ToLookup(line => line);
        var droppedCount = _commitCount / CommitsPerDroppedResponse;
        Report($"Kills: {string.Join(", ", victims.CountBy(victim => victim))}.");
        Report($"Dropped commit responses: {droppedCount}. Unknown outcomes: {events["unknown"].Count()}.");
        Report($"Rollbacks: {events["rollback"].Count()}. Conflicts over a draft: {events["conflict"].Count()}.");
        Assert.InRange(droppedCount, invoiceCount / CommitsPerDroppedResponse, int.MaxValue);
        Assert.InRange(events["rollback"].Count(), invoiceCount / 9, int.MaxValue);
        Assert.NotEmpty(events["conflict"]);
    }

    /// <summary>Pauses an instance until the others have numbered its invoices, or wait for one of its locks.</summary>
    private async Task PauseAsync(TestChildProcess instance)
    {
        await using var context = BillingContext.Create(_checker);
        await context.Database.OpenConnectionAsync(TestCancellationToken);
        instance.Send(Signal.Stop);
        var pending = context.Invoices.WhereNumberState(NumberState.Pending).Select(invoice => invoice.Id);
        var ids = await pending.ToListAsync(TestCancellationToken);
        var isOvertaken = false;
        await Eventually.TrueAsync("the other instances have taken over or are blocked", async () =>
        {
            isOvertaken = !await pending.AnyAsync(id => ids.Contains(id), TestCancellationToken);
            return isOvertaken
                || await context.Database.SqlQueryRaw<int>(BlockedSessionsSql).AnyAsync(TestCancellationToken);
        });
        instance.Send(Signal.Continue);
        Report($"Pause with {ids.Count} pending invoices: the others {(isOvertaken ? "took over" : "were blocked")}.");
    }

    private TestChildProcess StartInstance(int index, int tenantCount, string database)
    {
        var instance = TestChildProcess.Start(
            _cluster.WorkingDirectory,
            Repository.GetExecutablePath(ProgramName, ProgramName),
            [
                $"{database};MaxPoolSize=20",
                string.Join(',', Endpoints),
                $"{index}",
                $"{InstanceCount}",
                $"{tenantCount}",
            ]
        );
        _startedInstances.Add(instance);
        return instance;
    }

    private async Task AssertNoGapAsync(int invoiceCount, int tenantCount)
    {
        await using var context = BillingContext.Create(_checker);
        await context.Database.OpenConnectionAsync(TestCancellationToken);

        // Instances that were killed can be thousands of invoices behind, so each wait covers only a part of them.
        for (var numberedCount = 0; numberedCount < invoiceCount; )
        {
            var target = Math.Min(invoiceCount, numberedCount + InvoicesPerWait);
            await Eventually.TrueAsync($"{target} invoices have a number", async () =>
            {
                var errors = _startedInstances.SelectMany(instance => instance.ErrorLines).ToList();
                Assert.True(errors is [], string.Join(Environment.NewLine, errors));
                numberedCount = await context.Invoices.CountAsync(row => row.Number != null, TestCancellationToken);
                return numberedCount >= target;
            });
        }

        var invoices = await QueryAsync<InvoiceRow>("""SELECT * FROM "Invoices" ORDER BY "Id";""");
        Assert.Equal(Enumerable.Range(1, invoiceCount), invoices.Select(invoice => invoice.Id));
        var numbersByTenant = invoices.ToLookup(invoice => invoice.Tenant, invoice => invoice.Number);
        Assert.Equal(tenantCount, numbersByTenant.Count);
        foreach (var numbers in numbersByTenant)
        {
            var expected = Enumerable.Range(1, numbers.Count()).Select(id => $"2026/12/{id}").ToList();
            Assert.Equal(expected.Order(), numbers.Order());
            var register = await _ordo
                .GetSequence(numbers.Key)
                .ListEntriesAsync(cancellationToken: TestCancellationToken)
                .ToListAsync(TestCancellationToken);
            Assert.Equal(expected, register.Select(entry => entry.Number));
            Assert.DoesNotContain(register, entry => entry.VoidReason is not null);
        }

        await AssertChainsFollowNumbersAsync(context, numbersByTenant.Select(numbers => numbers.Key));
        var stored = invoices.ConvertAll(invoice => $"{invoice.Id} {invoice.Number}");
        var outbox = await QueryAsync<OutboxMessage>("""SELECT * FROM "Outbox" ORDER BY "InvoiceId";""");
        Assert.Equal(stored, outbox.Select(message => $"{message.InvoiceId} {message.Number}"));
        Assert.Equal(invoices.Select(invoice => invoice.Tenant), outbox.Select(message => message.Tenant));
        var acknowledged = OutputLines.Where(line => line.Split(' ') is [_, not ""]).ToList();
        Assert.Distinct(acknowledged);
        Assert.Empty(acknowledged.Except(stored));
        Assert.Empty(await context.ReconcileNumbersAsync(cancellationToken: TestCancellationToken));
        Report($"{acknowledged.Count} of {invoiceCount} invoices had their number when the save returned.");

        Task<List<T>> QueryAsync<T>(string sql) =>
            context.Database.SqlQueryRaw<T>(sql).ToListAsync(TestCancellationToken);
    }

    private sealed record InvoiceRow(int Id, string Tenant, string Number);
}
