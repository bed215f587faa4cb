namespace Ordo.EndToEnd.Tests.Locks;

/// <summary>Uses <c>ordo lock --hold-at-least</c> as cron would on several machines whose clocks differ.</summary>
[Part(TestPart.Faults)]
[Kind(TestKind.Exclusive)]
public sealed class ScheduledJobTests
{
    private const int OccurrenceCount = 50;
    private const int MachineCount = 3;
    private const int MaxSkewMs = 2000;

    /// <summary>The occurrences rotate through several locks, so that their reservations can overlap.</summary>
    private const int LockCount = 5;

    /// <summary>Half of this time must cover the skew and the start of a process on a busy machine.</summary>
    private const string HoldAtLeast = "15s";

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_occurrence_runs_twice_while_the_leader_is_killed_repeatedly()
    {
        var random = new Random(TestSeed.Get());
        await using var cluster = await OrdoServeCluster.StartAsync(3);
        string[] servers = [.. cluster.MemberClients.Select(member => member.ApiAddress)];
        await using var client = TestClient.Create(servers);
        var (runCount, killCount) = (0, 0);

        for (var occurrence = 0; occurrence < OccurrenceCount; occurrence++)
        {
            var cli = new LockCli(cluster.WorkingDirectory, string.Join(',', servers), $"job-{occurrence % LockCount}");
            await Eventually.TrueAsync($"the reservation of {cli.LockName} has ended", async () =>
                await client.GetLock(cli.LockName).GetAsync(cancellationToken: TestCancellationToken)
                    is { HolderCount: 0, ReservationCount: 0 }
            );

            var firings = Enumerable
                .Range(0, MachineCount)
                .Select(_ => FireAsync(cli, random.Next(MaxSkewMs)))
                .ToList();
            if (occurrence % 2 == 0)
            {
                await RestartLeaderAsync(cluster, random.Next(MaxSkewMs));
                killCount++;
            }

            // Count the output and not the exit codes, because a command can run and then lose its lock.
            var results = await Task.WhenAll(firings);
            var runs = results.Sum(result => result.OutputLines.Count);
            Assert.True(
                runs <= 1,
                $"Occurrence {occurrence} ran {runs} times.\n{string.Join<ProcessResult>('\n', results)}"
            );
            runCount += runs;
        }

        var summary = $"Occurrences run: {runCount}, skipped: {OccurrenceCount - runCount}. Leader kills: {killCount}.";
        MeasurementLog.Write("scheduled-job.txt", [summary]);
        Assert.True(runCount >= OccurrenceCount * 0.8, summary);
    }

    private static async Task<ProcessResult> FireAsync(LockCli cli, int skewMs)
    {
        await Task.Delay(skewMs, TestCancellationToken);
        return await cli.RunLockedAsync("--hold-at-least", HoldAtLeast);
    }

    private static async Task RestartLeaderAsync(OrdoServeCluster cluster, int delayMs)
    {
        await Task.Delay(delayMs, TestCancellationToken);
        var leader = await cluster.WaitForLeaderIdAsync();
        await cluster.KillMemberAsync(leader);
        cluster.StartMember(leader);
        await cluster.WaitUntilReadyAsync();
    }
}
