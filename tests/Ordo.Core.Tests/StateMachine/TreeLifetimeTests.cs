namespace Ordo.StateMachine.Tests;

/// <summary>Tests when ephemeral nodes, containers and TTL nodes are deleted.</summary>
public sealed class TreeLifetimeTests
{
    private static readonly CreateNode TtlNode = new("/a", null, NodeLifetime.Ttl, TtlMs: 100);

    private StateMachineDriver _driver = new();

    [Fact]
    public void Closing_a_lease_deletes_only_its_own_nodes_in_path_order()
    {
        var lease = _driver.GrantLease();
        _driver.CreateEphemeral("/c", lease);
        _driver.CreateEphemeral("/b", lease);
        _driver.CreateEphemeral("/a", lease);
        _driver.ChangeTree(new DeleteNode("/b"));
        _driver.CreateEphemeral("/b", _driver.GrantLease());

        Assert.Equal(["/a", "/c"], ApplyAndGetDeletions(new DeleteLeaseCommand(lease)));
        Assert.Equal(["b", "zookeeper"], _driver.State.Tree.EnumerateChildren("/"));
        Assert.DoesNotContain(lease, _driver.State.Tree.LeaseIds);
    }

    [Fact]
    public void A_restore_keeps_ephemeral_nodes_until_their_revoked_lease_expires()
    {
        var lease = _driver.GrantLease();
        _driver.CreateEphemeral("/lock", lease);
        _driver.ChangeTree(new CreateNode("/config", [1]));
        var stat = _driver.State.Tree.Find("/config")!.Stat;

        _driver.State.PrepareForRestoredCluster([1], _driver.ClusterTimeMs);
        _driver = _driver.Restart();

        Assert.Equal(CommandStatus.LeaseNotFound, _driver.CreateEphemeral("/other", lease));
        Assert.True(_driver.HasNode("/lock"));
        _driver.ExpireLease(lease);
        Assert.False(_driver.HasNode("/lock"));
        Assert.Equal(stat, _driver.State.Tree.Find("/config")!.Stat);
    }

    [Fact]
    public void A_ttl_is_measured_in_cluster_time_from_the_last_write_of_the_data()
    {
        _driver.ChangeTree(TtlNode);
        Assert.Empty(SweepAfter(99));
        _driver.ChangeTree(new SetNodeData("/a", [1]));
        _driver.WallClockMs += StateMachineDriver.DayMs;
        Assert.Empty(SweepAfter(99));
        _driver.ChangeTree(new SetNodeAcl("/a", [AclEntry.Open]));

        Assert.Equal(["/a"], SweepAfter(1));
        Assert.Null(_driver.State.Tree.NextSweepAtMs);
    }

    [Fact]
    public void An_expired_node_stays_while_it_has_children()
    {
        _driver.ChangeTree(TtlNode, TtlNode with { Path = "/a/b", TtlMs = 500 });

        Assert.Empty(SweepAfter(499));
        Assert.Equal(["/a/b", "/a"], SweepAfter(1));
    }

    [Fact]
    public void A_new_node_does_not_inherit_the_ttl_of_a_deleted_one()
    {
        _driver.ChangeTree(TtlNode, new DeleteNode("/a"), new CreateNode("/a", null));

        Assert.Empty(SweepAfter(StateMachineDriver.DayMs));
    }

    [Fact]
    public void A_container_is_deleted_one_second_after_its_last_child()
    {
        _driver.ChangeTree(new CreateNode("/a", null, NodeLifetime.Container));
        Assert.Empty(SweepAfter(StateMachineDriver.DayMs));
        _driver.ChangeTree(new CreateNode("/a/b", null), new DeleteNode("/a/b"), new CreateNode("/a/c", null));
        Assert.Empty(SweepAfter(StateMachineDriver.DayMs));

        _driver.ChangeTree(new DeleteNode("/a/c"));

        Assert.Empty(SweepAfter(999));
        Assert.Equal(["/a"], SweepAfter(1));
    }

    [Fact]
    public void One_sweep_deletes_at_most_1000_nodes()
    {
        _driver.ChangeTree([.. Enumerable.Repeat(TtlNode with { IsSequential = true }, 1001)]);

        Assert.Equal(1000, SweepAfter(100).Count);
        Assert.Equal(["/a0000001000"], SweepAfter(0));
    }

    [Theory]
    [InlineData(NodeLifetime.Ttl, 1, true)]
    [InlineData(NodeLifetime.Ttl, TreeRules.MaxTtlMs, true)]
    [InlineData(NodeLifetime.Ttl, TreeRules.MaxTtlMs + 1, false)]
    [InlineData(NodeLifetime.Ttl, 0, false)]
    [InlineData(NodeLifetime.Container, 1, false)]
    [InlineData(NodeLifetime.Ephemeral, 0, false)] // The command has no lease.
    [InlineData((NodeLifetime)4, 0, false)]
    public void The_lifetime_must_suit_the_ttl_and_the_lease(NodeLifetime lifetime, long ttlMs, bool isValid) =>
        Assert.Equal(
            isValid ? CommandStatus.Ok : CommandStatus.InvalidNodeLifetime,
            _driver.UpdateTree(new CreateNode("/a", null, lifetime, TtlMs: ttlMs)).Status
        );

    private List<string> SweepAfter(long elapsedMs)
    {
        _driver.ClusterTimeMs += elapsedMs;
        return ApplyAndGetDeletions(new SweepTreeCommand());
    }

    private List<string> ApplyAndGetDeletions(Command command)
    {
        _driver.Events.Clear();
        _driver.Apply(command);
        var changes = _driver.Events.OfType<TreeChanged>().SelectMany(changed => changed.Changes);
        return [.. changes.Where(change => change.Kind == TreeChangeKind.Deleted).Select(change => change.Path)];
    }
}
