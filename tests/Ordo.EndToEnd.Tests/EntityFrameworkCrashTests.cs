using Microsoft.EntityFrameworkCore;
using Ordo.Client;
using Ordo.EntityFrameworkCore;
using Ordo.EntityFrameworkCore.TestApp;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests Ordo.EntityFrameworkCore with real processes that are killed or restored.</summary>
public sealed class EntityFrameworkCrashTests
{
    private const string ProgramName = "Ordo.EntityFrameworkCore.TestApp";
    private const int KillsPerInstance = 3;

    /// <summary>A restarted instance repeats this many orders, as clients without a response would.</summary>
    private const int RepeatedOrders = 5;

    private static readonly ReconciliationOptions VoidAtOnce = new()
    {
        VoidMissingNumbers = true,
        GracePeriod = TimeSpan.Zero,
    };

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    /// <summary>Kills two instances of an application, and Ordo's leader, while they save and void numbers.</summary>
    [Theory]
    [Part(TestPart.Variants)]
    [Kind(TestKind.Exclusive)]
    [InlineData("SQLite")]
    [InlineData("PostgreSQL")]
    public async Task Every_number_is_either_saved_or_void(string provider)
    {
        await using var postgres = provider == "PostgreSQL" ? await PostgresServer.StartAsync() : null;
        await using var cluster = await OrdoUpCluster.StartAsync(members: 3, "--processes");
        var database = postgres?.GetConnectionString("billing") ?? $"Data Source={cluster.WorkingDirectory}/billing.db";
        var endpoints = cluster.MemberClients.Select(member => member.ApiAddress).ToArray();
        await using var ordo = CreateClient(endpoints);
        var sequence = ordo.GetSequence("invoices");
        await sequence.CreateAsync(new NumberFormat("{yyyy}-{id:000000}", NumberPeriod.Year), TestCancellationToken);
        await using var context = new BillingContext(BillingContext.CreateOptions(database).UseOrdo(ordo).Options);
        await context.Database.EnsureCreatedAsync(TestCancellationToken);

        var outputs = await Task.WhenAll(RunAndKillAsync(instance: 0), RunAndKillAsync(instance: 1));

        // A request of a killed instance could still be on its way. Closing the year makes the register final.
        await sequence.ClosePeriodAsync("2026", TestCancellationToken);
        await context.ReconcileNumbersAsync(VoidAtOnce, TestCancellationToken);

        var register = await sequence
            .ReadRegisterAsync(cancellationToken: TestCancellationToken)
            .SelectMany(page => page.Entries)
            .ToListAsync(TestCancellationToken);
        var invoices = await context.Invoices.OrderBy(invoice => invoice.Number).ToListAsync(TestCancellationToken);
        Assert.Equal(Enumerable.Range(1, register.Count), register.Select(entry => (int)entry.Id));
        Assert.Distinct(register.Select(entry => entry.IdempotencyKey));
        Assert.Contains(register, entry => entry.VoidReason is not null);
        Assert.Equal(
            register.Where(entry => entry.VoidReason is null).Select(entry => (entry.IdempotencyKey!, entry.Number)),
            invoices.Select(invoice => (invoice.OrderId, invoice.Number))
        );
        var acknowledged = outputs.SelectMany(lines => lines).Where(IsAcknowledgment);
        Assert.Empty(acknowledged.Except(invoices.Select(invoice => $"saved {invoice.OrderId} {invoice.Number}")));
        TestContext.Current.TestOutputHelper!.WriteLine($"Of {register.Count} numbers, {invoices.Count} were saved.");

        // Both instances work through the same orders, so they also compete with each other.
        async Task<List<string>> RunAndKillAsync(int instance)
        {
            var random = new Random(TestSeed.Get() ^ instance);
            List<string> output = [];
            for (var round = 0; round < KillsPerInstance; round++)
            {
                var orders = output.Select(line => int.Parse(line.Split(' ')[1], provider: null));
                var firstOrder = orders.DefaultIfEmpty(RepeatedOrders).Max() - RepeatedOrders;
                await using var process = TestChildProcess.Start(
                    cluster.WorkingDirectory,
                    Repository.GetExecutablePath(ProgramName, ProgramName),
                    [database, string.Join(',', endpoints), $"{firstOrder}", $"{random.Next()}"]
                );
                await process.WaitForNextOutputLineAsync(IsAcknowledgment);
                if (instance == 0 && round == 1)
                {
                    cluster.KillMember(await cluster.WaitForLeaderIdAsync());
                }

                for (var remaining = random.Next(20, 40); remaining > 0; remaining--)
                {
                    await process.WaitForNextOutputLineAsync(IsAcknowledgment);
                }

                await process.KillAndWaitAsync();
                Assert.Empty(process.ErrorLines);
                output.AddRange(process.OutputLines);
            }

            return output;
        }
    }

    [Fact]
    public async Task Numbers_that_a_restore_of_Ordo_has_lost_are_never_voided()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        await cluster.RunOrdoAndGetOutputAsync(
            "seq",
            "create",
            "invoices",
            "--format",
            "{yyyy}/{MM}/{id}",
            "--period",
            "year"
        );
        await cluster.RunOrdoAndGetOutputAsync("backup", "empty.backup");
        var database = $"Data Source={cluster.WorkingDirectory}/billing.db";
        await using var original = CreateClient(cluster.MemberClients[0].ApiAddress);
        await using var before = new BillingContext(BillingContext.CreateOptions(database).UseOrdo(original).Options);
        await before.Database.EnsureCreatedAsync(TestCancellationToken);
        before.AddRange(
            new Invoice("a") { IssuedOn = new(2026, 1, 1) },
            new Invoice("b") { IssuedOn = new(2026, 2, 1) }
        );
        await before.SaveChangesAsync(TestCancellationToken);

        // The restored register cannot know that the first number was 2026/01/1.
        await cluster.ReplaceWithBackupAsync("empty.backup");
        (await cluster.GetMemberClient(1).ResumeAsync(["invoices,2026/02/2"])).AssertSuccess();
        await using var restored = CreateClient(cluster.MemberClients[0].ApiAddress);
        await using var after = new BillingContext(BillingContext.CreateOptions(database).UseOrdo(restored).Options);
        var discrepancy = Assert.Single(await after.ReconcileNumbersAsync(VoidAtOnce, TestCancellationToken));
        Assert.Equal((1, DiscrepancyKind.Missing), (discrepancy.Entry.Id, discrepancy.Kind));
    }

    private static OrdoClient CreateClient(params string[] endpoints) =>
        new(new OrdoClientOptions { Endpoints = endpoints, Timeout = Eventually.DefaultTimeout });

    private static bool IsAcknowledgment(string line) => line.StartsWith("saved ", StringComparison.Ordinal);
}
