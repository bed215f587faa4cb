using Ordo.Client;

namespace Ordo.Samples.Tests;

/// <summary>Runs several instances of the Jobs sample as processes.</summary>
public sealed class JobsSampleTests
{
    [Fact]
    public async Task Every_report_is_archived_once_although_the_active_instance_is_killed()
    {
        using var folder = new TemporaryFolder();
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        var endpoint = cluster.ClientEnvironmentVariables["ORDO_SERVER"];
        await using var client = new OrdoClient(
            new OrdoClientOptions { Endpoints = [endpoint], Timeout = Eventually.DefaultTimeout }
        );
        await using var first = StartInstance();
        await first.WaitForOutputLineAsync("archived");
        await using var second = StartInstance();
        await using var third = StartInstance();
        await WaitForTwoStandbysAsync(client.GetLock("report-job"));
        await WaitForTwoStandbysAsync(client.GetLock("reports:consumer:archiver"));

        await first.KillAsync();

        var expectedCount = (await ReadAsync(client, "reports")).Count + 2;
        await Eventually.TrueAsync("new reports are archived", async () =>
            (await ReadAsync(client, "archive")).Count >= expectedCount
        );
        Assert.Equal(0, await second.StopAsync());
        Assert.Equal(0, await third.StopAsync());
        var reports = await ReadAsync(client, "reports");
        var archive = await ReadAsync(client, "archive");
        Assert.Distinct(reports);
        Assert.Equal(reports.Take(archive.Count), archive);

        SampleAppProcess StartInstance() =>
            SampleAppProcess.Start("Jobs", folder.Path, $"--Ordo:Endpoints:0={endpoint}");
    }

    [Fact]
    public async Task Nightly_job_is_not_repeated_by_an_instance_that_starts_after_it_has_ended()
    {
        using var folder = new TemporaryFolder();
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        var endpoint = cluster.ClientEnvironmentVariables["ORDO_SERVER"];
        string[] arguments = [$"--Ordo:Endpoints:0={endpoint}", "--Nightly:Cron=* * * * * ?"];
        await using var first = SampleAppProcess.Start("Jobs", folder.Path, arguments);
        await first.WaitForOutputLineAsync("published summary");
        Assert.Equal(0, await first.StopAsync());

        await using var late = SampleAppProcess.Start("Jobs", folder.Path, arguments);
        await late.WaitForOutputLineAsync("skipped summary");
        Assert.Single(await cluster.RunOrdoAndGetOutputAsync("topic", "read", "summaries"));

        (await cluster.RunOrdoAsync("lock", "delete-reservations", "nightly-job")).AssertSuccess();
        await late.WaitForOutputLineAsync("published summary");
    }

    private static Task WaitForTwoStandbysAsync(ILock leaderLock) =>
        Eventually.TrueAsync($"two instances wait for {leaderLock.Name}", async () =>
            await leaderLock.GetAsync(cancellationToken: TestContext.Current.CancellationToken)
                is { HolderCount: 1, WaiterCount: 2 }
        );

    private static async Task<List<string>> ReadAsync(OrdoClient client, string topic)
    {
        var page = await client.GetTopic(topic).ReadAsync(cancellationToken: TestContext.Current.CancellationToken);
        return [.. page.Messages.Select(message => message.Text)];
    }
}
