using Ordo.Client;
using Ordo.StateMachine;

namespace Ordo.EndToEnd.Tests.Upgrades;

/// <summary>Upgrades real members from the previous release.</summary>
/// <remarks>A change to a command or a format adds its case to <see cref="UseChangedRulesAsync"/>.</remarks>
[Part(TestPart.Deployment)]
[Kind(TestKind.Exclusive)]
public sealed class MixedVersionsTests
{
    [Theory]
    [InlineData("raft")]
    [InlineData("etcd")]
    public async Task Rolling_upgrade_fails_no_call_and_raises_the_level_after_the_last_member(string backend)
    {
        await using var cluster = await MixedCluster.StartAsync(backend);
        await cluster.AddStandbyAsync();
        await using var load = new BaselineClientLoad(cluster);
        await load.ConnectAsync(cluster);

        await load.RunAsync(() => cluster.UpgradeAsync(1), () => cluster.UpgradeAsync(2));
        await cluster.WaitForFeatureLevelAsync(1, FeatureLevel.Initial, "member 3, which supports only level 1");
        await UseChangedRulesAsync(cluster, isRaised: false);

        await load.RunAsync(
            () => cluster.UpgradeAsync(3),
            () => cluster.WaitForFeatureLevelAsync(1, FeatureLevel.Initial, "member 4, which supports only level 1"),
            () => cluster.UpgradeAsync(MixedCluster.Standby),
            () => cluster.WaitForFeatureLevelAsync(MixedCluster.Standby, OrdoModules.MaxFeatureLevel)
        );
        await UseChangedRulesAsync(cluster, isRaised: true);

        await cluster.Members.GetMemberProcess(1).TerminateAndWaitAsync();
        var refusal = await cluster.StartMember(1, cluster.Baseline.ExecutablePath).WaitForResultAsync();
        Assert.NotEqual(0, refusal.ExitCode);
        Assert.Contains(refusal.ErrorLines, line => line.Contains("has feature level 2", StringComparison.Ordinal));
        cluster.StartMember(1, Repository.OrdoExecutablePath);
        await cluster.Members.WaitUntilReadyAsync(1);
        await cluster.AssertEqualStatesAsync();
    }

    [Theory]
    [InlineData("raft")]
    [InlineData("etcd")]
    public async Task Upgrade_can_be_undone_halfway(string backend)
    {
        await using var cluster = await MixedCluster.StartAsync(backend);
        await cluster.AddStandbyAsync();
        await using var load = new BaselineClientLoad(cluster);
        await load.ConnectAsync(cluster);
        await load.RunAsync(() => cluster.UpgradeAsync(1), () => cluster.UpgradeAsync(2));
        await UseChangedRulesAsync(cluster, isRaised: false);

        // The old build now has to load the snapshots and logs of the new one.
        await load.RunAsync(() => cluster.DowngradeAsync(2), () => cluster.DowngradeAsync(1));

        await cluster.AssertEqualStatesAsync();
    }

    [Fact]
    public async Task New_cluster_starts_at_the_highest_level_and_refuses_the_old_build()
    {
        var baseline = await OlderVersionBuild.GetOrBuildAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(
            2,
            prepare: cluster => cluster.LimitConfigToInitialMembers(1),
            membersToStart: 1
        );
        var status = await cluster.GetMemberClient(1).SendAsync(HttpMethod.Get, "v1/cluster");
        Assert.Equal(OrdoModules.MaxFeatureLevel, status.BodyJson.GetProperty("featureLevel").GetInt32());

        cluster.SetMemberExecutable(baseline.ExecutablePath, 2);
        cluster.StartMember(2, "ordo-all.json");
        var old = cluster.GetMemberClient(2);
        await Eventually.TrueAsync("member 2 runs", async () =>
            await old.TrySendAsync(HttpMethod.Get, "v1/cluster") is not null
        );
        string[] add =
        [
            "cluster",
            "add",
            $"127.0.0.1:{old.PeerPort}",
            "--server",
            cluster.GetMemberClient(1).ApiAddress,
        ];
        var addition = await TestChildProcess.RunOrdoAsync(cluster.WorkingDirectory, add);
        addition.AssertFailedWithOneErrorLine(ExitCodes.Rejected, "older version");

        await cluster.GetMemberProcess(1).TerminateAndWaitAsync();
        cluster.SetMemberExecutable(baseline.ExecutablePath, 1);
        var refusal = await cluster.StartMember(1).WaitForResultAsync();
        Assert.NotEqual(0, refusal.ExitCode);
        Assert.Contains(refusal.ErrorLines, line => line.Contains("Run the version that", StringComparison.Ordinal));
    }

    /// <summary>
    /// Sends the requests whose handling differs between the builds or the levels through every voter, and then
    /// compares the states of all members.
    /// </summary>
    private static async Task UseChangedRulesAsync(MixedCluster cluster, bool isRaised)
    {
        var prefix = isRaised ? "upgraded" : "mixed";
        foreach (var member in cluster.Members.MemberClients.Take(MixedCluster.Standby - 1))
        {
            var options = new OrdoClientOptions
            {
                Endpoints = [member.ApiAddress],
                Timeout = Eventually.DefaultTimeout,
            };
            await using var client = new OrdoClient(options);
            await UseRegisterAsync(client.GetSequence($"{prefix}.receipts.{member.MemberId}"), isRaised);
            await UseKeysAsync(client, $"{prefix}.keys.{member.MemberId}", isRaised);
            await ResumeDeletedAsync(client, $"{prefix}.deleted.{member.MemberId}", isRaised);
            await ReadLastUseAsync(client.GetSequence($"{prefix}.uses.{member.MemberId}"), isRaised);
            await VoidInsideRangeAsync(client.GetSequence($"{prefix}.ranges.{member.MemberId}"));
            await TrimAsync(client.GetSequence($"{prefix}.trimmed.{member.MemberId}"), isRaised);
            await ReplayFromOffsetAsync(client.GetTopic($"{prefix}.orders.{member.MemberId}"));
            await SwitchDeadLetterTopicAsync(client.GetTopic($"{prefix}.jobs.{member.MemberId}"), isRaised);
        }

        await cluster.AssertEqualStatesAsync();
    }

    private static async Task UseKeysAsync(OrdoClient client, string name, bool isRaised)
    {
        var token = TestContext.Current.CancellationToken;
        await client.GetSequence(name).NextAsync("key", token);
        await RepeatAsync(isRaised, () => client.GetSequence(name, mustExist: true).NextAsync("key", token).AsTask());
        await PublishAsync(mustExist: false, baggage: "a=1");
        await RepeatAsync(isRaised, () => PublishAsync(mustExist: true, baggage: "a=1"));
        await RepeatAsync(isRaised, () => PublishAsync(mustExist: false, baggage: "a=2"));

        Task PublishAsync(bool mustExist, string baggage)
        {
            var message = new NewMessage(new byte[1])
            {
                Headers = new Dictionary<string, string> { ["baggage"] = baggage },
            };
            return client.GetTopic(name, mustExist).PublishAsync(message, "key", cancellationToken: token).AsTask();
        }
    }

    /// <summary>Sends a request with a used key, which counts as a retry at only one of the feature levels.</summary>
    private static async Task RepeatAsync(bool isRetry, Func<Task> request)
    {
        if (isRetry)
        {
            await request();
            return;
        }

        Assert.Equal(OrdoErrorCode.KeyReused, (await Assert.ThrowsAsync<OrdoRejectedException>(request)).ErrorCode);
    }

    private static async Task ResumeDeletedAsync(OrdoClient client, string name, bool isRaised)
    {
        var token = TestContext.Current.CancellationToken;
        await client.GetSequence(name).NextAsync(token);
        await client.GetSequence(name).DeleteAsync(cancellationToken: token);
        UsedNumber[] used = [new(name, "5")];
        var plan = await client.Admin.PlanResumeAsync(used.ToAsyncEnumerable(), new ResumeOptions(), token);
        var error = await Record.ExceptionAsync(() => plan.ApplyAsync(cancellationToken: token));

        // A member of the previous version rejects the preview, so that the plan has nothing to apply.
        Assert.True(error is null || (!isRaised && error is OrdoRejectedException), $"{error}");
    }

    private static async Task ReadLastUseAsync(ISequence sequence, bool isRaised)
    {
        var token = TestContext.Current.CancellationToken;
        await sequence.NextAsync(token);
        Assert.Equal(isRaised, (await sequence.GetAsync(cancellationToken: token))!.LastUsedAt is not null);
        Assert.True(await sequence.DeleteAsync(token));

        // From feature level 2, this rejection says that the sequence was deleted.
        Assert.False(await sequence.DeleteAsync(token));
    }

    private static async Task VoidInsideRangeAsync(ISequence invoices)
    {
        var token = TestContext.Current.CancellationToken;
        await invoices.CreateAsync(
            new SequenceOptions { Format = "{yyyy}/{MM}/{id}", Period = NumberPeriod.Year },
            token
        );
        await invoices.AdvanceAsync("2026/11/5", cancellationToken: token);
        Assert.Equal(2, (await invoices.VoidNumberAsync("2026/10/2", "unused", token)).Id);
    }

    private static async Task TrimAsync(ISequence invoices, bool isRaised)
    {
        var token = TestContext.Current.CancellationToken;
        await invoices.CreateAsync(new SequenceOptions { Format = "{yyyy}-{id}", Period = NumberPeriod.Year }, token);
        await invoices.NextNumberAsync(new DateOnly(2015, 1, 1), cancellationToken: token);
        await Assert.ThrowsAsync<OrdoRejectedException>(() => invoices.ClosePeriodAsync("2015-01", token));
        await (isRaised ? invoices.ClosePeriodsAsync("2015", token) : invoices.ClosePeriodAsync("2015", token));

        Assert.Equal(1, await invoices.TrimAsync("2015", token));

        var sequence = (await invoices.GetAsync(cancellationToken: token))!;
        Assert.Equal(("2015-1", isRaised ? 0 : 1), (sequence.LastNumber, sequence.Register!.Periods.Count));
    }

    private static async Task ReplayFromOffsetAsync(ITopic orders)
    {
        var token = TestContext.Current.CancellationToken;
        await orders.PublishAsync([new("a"u8.ToArray()), new("b"u8.ToArray())], cancellationToken: token);
        var billing = orders.GetConsumer("billing");
        await billing.CreateAsync(cancellationToken: token);
        foreach (var message in (await billing.FetchAsync(cancellationToken: token)).Messages)
        {
            await billing.DeadLetterAsync(message.AckId!, $"{orders.Name}.dead", 1, "Failed.", token);
        }

        Assert.True((await billing.ReplayAsync(fromOffset: 2, token)).Replaying);
    }

    private static async Task SwitchDeadLetterTopicAsync(ITopic jobs, bool isRaised)
    {
        var token = TestContext.Current.CancellationToken;
        await jobs.PublishAsync([new("a"u8.ToArray()), new("b"u8.ToArray())], cancellationToken: token);
        var worker = jobs.GetConsumer("worker");
        await worker.CreateAsync(cancellationToken: token);
        var messages = (await worker.FetchAsync(cancellationToken: token)).Messages;
        await worker.DeadLetterAsync(messages[0].AckId!, $"{jobs.Name}.old", 1, "Failed.", token);

        var error = await Record.ExceptionAsync(() =>
            worker.DeadLetterAsync(messages[1].AckId!, $"{jobs.Name}.new", 1, "Failed.", token)
        );

        Assert.True(isRaised ? error is OrdoRejectedException : error is null, $"{error}");
    }

    private static async Task UseRegisterAsync(ISequence receipts, bool isRaised)
    {
        var token = TestContext.Current.CancellationToken;
        var options = new SequenceOptions
        {
            Format = "{yy}/{end:yy}-{id}",
            Period = NumberPeriod.Year,
            YearStart = new MonthDay(4, 1),
        };
        await receipts.CreateAsync(options, token);
        var issued = await receipts.NextNumberAsync(new DateOnly(2026, 12, 31), "order", cancellationToken: token);
        Assert.Equal("26/27-1", issued.Number);
        await RepeatAsync(!isRaised, () =>
            receipts.NextNumberAsync(new DateOnly(2027, 1, 1), "order", null, token).AsTask()
        );
        await receipts.VoidNumberAsync(issued.Number, "unused", token);
        await receipts.UpdateAsync(new SequenceUpdate { Format = "R{yyyy}-{id}" }, token);
    }
}
