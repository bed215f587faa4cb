using Ordo.Replication;

namespace Ordo.StateMachine.Tests;

/// <summary>Tests that even commands that affect much of the state need little work.</summary>
public sealed class BoundedWorkTests
{
    private const int BatchSize = 1000;
    private const int RecordCount = 200 * BatchSize;
    private const int LargeNodeCount = 15;

    private static readonly PublishCommand PublishBatch = new(
        "t",
        [.. Enumerable.Repeat(new MessageContent(new byte[1]), BatchSize)]
    );

    private static readonly DateOnly Date = new(2026, 1, 1);

    private readonly StateMachineDriver _driver = new();

    [Theory]
    [InlineData("delete")]
    [InlineData("overwrite")]
    [InlineData("close")]
    public void Removing_the_data_of_large_nodes_fits_in_one_step(string action)
    {
        var lease = _driver.GrantLease();
        var paths = Enumerable.Range(0, LargeNodeCount).Select(i => $"/{i}").ToList();
        foreach (var path in paths)
        {
            var create = new CreateNode(path, new byte[TreeRules.MaxDataBytes], NodeLifetime.Ephemeral);
            AssertOk(new UpdateTreeCommand([create], AclIdentity.Anyone, lease));
        }

        Command command = action switch
        {
            "delete" => new UpdateTreeCommand([.. paths.Select(path => new DeleteNode(path))], AclIdentity.Anyone),
            "overwrite" => new UpdateTreeCommand(
                [.. paths.Select(path => new SetNodeData(path, null))],
                AclIdentity.Anyone
            ),
            _ => new DeleteLeaseCommand(lease),
        };

        AssertFitsInOneStep(command, QuotaResource.Tree);
    }

    [Fact]
    public void A_format_change_reads_each_unused_period_only_once()
    {
        const string format = "{yyyy}{MM}{dd}-{id}";
        _driver.Apply(new CreateRegisterCommand("daily", format, new PeriodRule(PeriodKind.Day)));
        for (var day = 0; day < 1000; day++)
        {
            _driver.Apply(new IssueNumbersCommand("daily", Date.AddDays(day)));
            _driver.Apply(new ClosePeriodCommand("daily", $"{Date.AddDays(1000 + day):O}"));
        }

        var result = _driver.Apply(new ChangeFormatCommand("daily", format, FromPeriod: "2001-01-01"));

        Assert.Equal(CommandStatus.Ok, result.Status);
        Assert.InRange(_driver.State.WorkDone - _driver.State.WorkDoneBeforeLastCommand, 0, 2_000_000);
    }

    [Fact]
    public void A_batch_fits_in_a_step_while_many_messages_expire()
    {
        _driver.Apply(new CreateTopicCommand("t", new TopicRetention { MaxAgeMs = StateMachineDriver.HourMs }));
        FillAsTwoUsers(PublishBatch);
        _driver.ClusterTimeMs += StateMachineDriver.DayMs;
        var items = Enumerable.Repeat(new BatchItem(new NextIdsCommand("a")), BatchCommand.MaxItems);

        AssertFitsInOneStep(new BatchCommand([.. items]), QuotaResource.Messages);
    }

    [Fact]
    public void The_verdict_of_an_ACL_is_not_reused_for_another_permission_or_sender()
    {
        var reader = new AclIdentity(["a:b"]);
        _driver.ChangeTree(new CreateNode("/a", null, Acl: [new(NodePermissions.Read, AclEntry.DigestScheme, "a:b")]));

        var result = _driver.Apply(new UpdateTreeCommand([new CheckNode("/a"), new SetNodeData("/a", null)], reader));

        Assert.Equal(new FailedTreeOperation(1), result.Payload);
        Assert.Equal(CommandStatus.NodeAccessDenied, _driver.UpdateTree(new CheckNode("/a")).Status);
    }

    [Fact]
    public void Deletions_that_fill_a_ZooKeeper_packet_are_valid()
    {
        const int count = TreeRules.MaxOperations;
        const int packetBytes = 1024 * 1024;
        const int bytesBesidesPath = 17;
        var delete = new DeleteNode("/".PadRight((packetBytes / count) - bytesBesidesPath, 'x'));

        Assert.Null(new UpdateTreeCommand([.. Enumerable.Repeat(delete, count)], AclIdentity.Anyone).Validate());
    }

    [Fact]
    public void Voiding_and_trimming_many_numbers_need_little_work()
    {
        AssertOk(new CreateRegisterCommand("r", "R{id}", new PeriodRule(PeriodKind.None)));
        FillAsTwoUsers(new IssueNumbersCommand("r", Date, BatchSize));
        for (var id = RecordCount; id > RecordCount - 5000; id--)
        {
            Assert.InRange(MeasureWork(new VoidNumberCommand("r", $"R{id}", "unused")), 1, CommandWork.Moderate);
        }

        AssertOk(new ClosePeriodCommand("r", "all"));
        Assert.InRange(MeasureWork(new TrimRegisterCommand("r", "all")), 1, CommandWork.Moderate);
    }

    [Theory]
    [InlineData(BatchSize, 1)]
    [InlineData(BatchSize + 1, 12)]
    public void A_void_resets_the_date_only_behind_a_limited_run_of_voids(int voidCount, int expectedMonth)
    {
        AssertOk(new CreateRegisterCommand("r", "R{id}", new PeriodRule(PeriodKind.None), IsChronological: true));
        AssertOk(new IssueNumbersCommand("r", Date));
        var misdatedIds = Enumerable.Range(2, voidCount).ToList();
        misdatedIds.ForEach(_ => AssertOk(new IssueNumbersCommand("r", Date.AddMonths(11))));
        misdatedIds.ForEach(id => AssertOk(new VoidNumberCommand("r", $"R{id}", "wrong date")));

        Assert.Equal(expectedMonth, _driver.Apply(new IssueNumbersCommand("r", Date)).Ids.Template!.DocumentDate.Month);
    }

    [Theory]
    [InlineData(365, 50)]
    [InlineData(2, 10_000)]
    public void Many_counters_are_read_closed_trimmed_and_removed_in_steps(int dayCount, int seriesCount)
    {
        CreateDailyRegister("{series}/");
        IssueInEachSeries(dayCount, seriesCount);
        Assert.Equal(dayCount * seriesCount, CountInSteps(new RegisterQuery()));
        Assert.Equal(dayCount, CountInSteps(new RegisterQuery { Series = "S7", IsDescending = true }));
        Assert.Equal(0, CountInSteps(new RegisterQuery { IsVoid = true }));
        for (var day = 0; day < dayCount; day++)
        {
            var close = new ClosePeriodCommand("r", $"{Date.AddDays(day):O}");
            Assert.InRange(MeasureWork(close), 1, CommandWork.Moderate);
        }

        AssertFitsInOneStep(new TrimRegisterCommand("r", "2026-12-31"), QuotaResource.Registers);
        Assert.InRange(MeasureWork(new DeleteSequenceCommand("r", Purge: true)), 1, CommandWork.Moderate);
        Assert.Equal((0, 0), (_driver.State.Quotas.Memory.UsedBytes, _driver.State.Quotas.Disk.UsedBytes));
    }

    /// <remarks>Copying a reference to each of the 18,250 periods would allocate 146,000 bytes.</remarks>
    [Fact]
    public void Capturing_a_snapshot_and_changing_the_register_afterward_copy_little()
    {
        CreateDailyRegister("{series}/");
        IssueInEachSeries(dayCount: 365, seriesCount: 50);
        var batch = new IssueNumbersCommand("r", Date.AddYears(1), BatchSize, Series: "S0");
        FillAsTwoUsers(batch);
        _driver.State.CreateSnapshot();

        var allocatedBefore = GC.GetAllocatedBytesForCurrentThread();
        var snapshot = _driver.State.CreateSnapshot();
        AssertOk(new VoidNumberCommand("r", "S0/20270101-1", "unused"));

        // The snapshot copies one usage bucket for each of the 365 periods, but none of the 18,250 counters.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocatedBefore, 1, 365 * 100);
        snapshot.VerifyContentHash();
    }

    [Theory]
    [InlineData((RegisterRules.MaxFormatHistory / 2) - 1, CommandStatus.Ok)]
    [InlineData(RegisterRules.MaxFormatHistory / 2, CommandStatus.FormatLimitExceeded)]
    [InlineData(RegisterRules.MaxFormatHistory + 1, CommandStatus.FormatLimitExceeded)]
    public void Void_periods_cannot_extend_the_format_history_without_limit(int periodCount, CommandStatus expected)
    {
        CreateDailyRegister("A");
        for (var i = 0; i < periodCount; i++)
        {
            var ids = _driver.Apply(new IssueNumbersCommand("r", Date.AddDays(2 * i))).Ids;
            AssertOk(new VoidNumberCommand("r", ids.Template!.Format(1), "unused"));
        }

        Assert.Equal(expected, _driver.Apply(new ChangeFormatCommand("r", "B{yyyy}{MM}{dd}-{id}")).Status);
    }

    [Fact]
    public void Closing_a_lease_with_the_most_locks_fits_in_one_step()
    {
        var lease = _driver.GrantLease();
        for (var i = 0; i < LockRules.MaxClaimsPerLease; i++)
        {
            AssertOk(new AcquireLockCommand($"lock{i}", lease));
        }

        Assert.Equal(CommandStatus.TooManyLockClaims, _driver.Apply(new AcquireLockCommand("more", lease)).Status);
        AssertOk(new AcquireLockCommand("lock0", lease));
        AssertFitsInOneStep(new DeleteLeaseCommand(lease), QuotaResource.Locks);
    }

    [Fact]
    public void Large_trims_fit_in_one_step()
    {
        FillAsTwoUsers(PublishBatch);

        AssertFitsInOneStep(new TrimTopicCommand("t", RecordCount / 2), QuotaResource.Messages);
        AssertFitsInOneStep(new UpdateRetentionCommand("t", MaxMessages: 1), QuotaResource.Messages);
        Assert.Equal(RecordCount, Assert.Single(_driver.State.Topics.ReadPage("t", default)!.Messages).Offset);
    }

    private void AssertOk(Command command) => Assert.Equal(CommandStatus.Ok, _driver.Apply(command).Status);

    private void CreateDailyRegister(string prefix)
    {
        AssertOk(new CreateRegisterCommand("r", prefix + "{yyyy}{MM}{dd}-{id}", new PeriodRule(PeriodKind.Day)));
    }

    private void IssueInEachSeries(int dayCount, int seriesCount)
    {
        for (var i = 0; i < dayCount * seriesCount; i++)
        {
            AssertOk(new IssueNumbersCommand("r", Date.AddDays(i / seriesCount), Series: $"S{i % seriesCount}"));
        }
    }

    private long MeasureWork(Command command)
    {
        var workBefore = _driver.State.WorkDone;
        AssertOk(command);
        return _driver.State.WorkDone - workBefore;
    }

    private int CountInSteps(RegisterQuery query)
    {
        var (state, count) = (_driver.State, 0);
        var page = new RegisterPage([], NextCursor: default);
        while (!page.IsLastPage)
        {
            var workBefore = state.WorkDone;
            page = state.Registers.ReadPage("r", query, page.NextCursor, state.Position, BatchSize).Page!;
            Assert.InRange(state.WorkDone - workBefore, 1, MemberOptions.DefaultMaxWorkPerStep);
            count += page.Numbers.Count;
        }

        return count;
    }

    private void FillAsTwoUsers(Command batch)
    {
        _driver.CreateOrUpdateUserWithPermission("a", Permission.Admin);
        _driver.CreateOrUpdateUserWithPermission("b", Permission.Write);
        for (var i = 0; i < RecordCount / BatchSize; i++)
        {
            var user = _driver.State.AccessControl.Users[i % 2];
            Assert.Equal(CommandStatus.Ok, _driver.ApplyAs(user.CertificatePrincipal, batch).Status);
        }
    }

    private void AssertFitsInOneStep(Command command, QuotaResource resource)
    {
        Assert.InRange(MeasureWork(command), 1, MemberOptions.DefaultMaxWorkPerStep);
        AssertUsageMatchesRestart(resource);
    }

    /// <summary>Compares the hash and the usage with those that a restart computes from the records.</summary>
    private void AssertUsageMatchesRestart(QuotaResource resource)
    {
        var state = _driver.State;
        var restarted = _driver.Restart().State;
        Assert.Equal(restarted.Hash, state.Hash);
        Assert.Equal(restarted.Quotas.GetUsage(resource), state.Quotas.GetUsage(resource));
        foreach (var user in state.AccessControl.Users)
        {
            Assert.Equal(restarted.Quotas.GetUsage(resource, user), state.Quotas.GetUsage(resource, user));
        }
    }
}
