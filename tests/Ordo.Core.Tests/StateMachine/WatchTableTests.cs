namespace Ordo.StateMachine.Tests;

/// <summary>Tests which watchers a <see cref="WatchTable"/> notifies, and how it divides its work.</summary>
public sealed class WatchTableTests
{
    private const int ChangeCount = 100;

    private readonly WatchTable _table = new();
    private readonly StateMachineDriver _driver = new();

    [Fact]
    public void Each_step_checks_at_most_one_recursive_watcher()
    {
        var watchers = AddWatchers(20, "/", WatchKinds.Recursive);
        var previousCount = 0;

        foreach (var _ in _table.FireInSteps([new(TreeChangeKind.Created, "/a")], position: 1))
        {
            var count = watchers.Sum(watcher => watcher.EventCount);
            Assert.InRange(count - previousCount, 0, 1);
            previousCount = count;
        }

        Assert.Equal(watchers.Count, previousCount);
    }

    [Fact]
    public void A_watch_holds_memory_until_it_has_fired()
    {
        var watcher = AddWatchers(1, "/a", WatchKinds.Data)[0];
        Assert.NotEqual(0, watcher.MemoryBytes);

        Fire();

        Assert.Equal(0, watcher.MemoryBytes);
        Assert.Empty(_table.Watchers);
    }

    [Theory]
    [InlineData(ResumedWatch.Data, WatchKinds.Data)]
    [InlineData(ResumedWatch.Children, WatchKinds.Children)]
    public void A_resumed_watch_that_missed_nothing_is_set_again(ResumedWatch watch, WatchKinds kind)
    {
        var watcher = new CountingWatcher();

        _table.Resume(watcher, "/", watch, seenPosition: 1, _driver.State.Tree.Find("/")?.Stat, position: 1);

        Assert.Equal(0, watcher.EventCount);
        Assert.True(_table.Contains(watcher, "/", kind));
    }

    [Fact]
    public void A_removed_recursive_watch_gets_no_events()
    {
        var watchers = AddWatchers(2, "/", WatchKinds.Recursive);
        _table.Remove(watchers[0], "/", WatchKinds.Recursive);

        Fire();

        Assert.Equal([0, ChangeCount], watchers.Select(watcher => watcher.EventCount));
        Assert.Equal(0, watchers[0].MemoryBytes);
    }

    [Theory]
    [InlineData(WatchKinds.Data, 1)]
    [InlineData(WatchKinds.Children, 0)]
    public void A_data_change_fires_only_data_watches(WatchKinds kinds, int eventCount)
    {
        var watcher = AddWatchers(1, "/a", kinds)[0];

        Fire();

        Assert.Equal(eventCount, watcher.EventCount);
    }

    [Fact]
    public void A_recursive_watch_obeys_the_acls_from_its_own_node_down()
    {
        var hidden = AddWatchers(1, "/a", WatchKinds.Recursive)[0];
        var below = AddWatchers(1, "/a/b", WatchKinds.Recursive)[0];
        var reader = new CountingWatcher(new AclIdentity(["ann:hash"]));
        var superUser = new CountingWatcher(AclIdentity.Anyone with { IsSuperUser = true });
        _table.Add(reader, "/", WatchKinds.Recursive);
        _table.Add(superUser, "/", WatchKinds.Recursive);
        _driver.ChangeTree(CreateRestricted("/a"), new CreateNode("/a/b", null));

        Fire(Change(new CreateNode("/a/b/c", null), new DeleteNode("/a/b/c")).Changes);

        Assert.Equal((0, 2, 2, 2), (hidden.EventCount, below.EventCount, reader.EventCount, superUser.EventCount));
    }

    [Fact]
    public void A_large_acl_is_copied_and_parsed_once_for_many_commands()
    {
        AddWatchers(1, "/", WatchKinds.Recursive);
        var creation = Change(CreateRestricted("/a"));
        var firstWork = Fire(creation.Changes);

        var update = Change(new SetNodeData("/a", null), new SetNodeData("/a", null));

        var copy = creation.Changes[0].Restriction!.Acl;
        Assert.All(update.Changes, change => Assert.Same(copy, change.Restriction!.Acl));
        Assert.InRange(update.RestrictionBytes, 1, creation.RestrictionBytes / 10);
        Assert.InRange(Fire(update.Changes), 1, firstWork / 2);
    }

    [Fact]
    public void A_node_that_is_replaced_in_a_transaction_loses_its_restriction()
    {
        _driver.ChangeTree(CreateRestricted("/a"), CreateRestricted("/b"));

        var changed = Change(new DeleteNode("/a"), new CreateNode("/a", null));

        Assert.Equal([true, false], changed.Changes.Select(change => change.Restriction is not null));
    }

    private static CreateNode CreateRestricted(string path)
    {
        var ann = new AclEntry(NodePermissions.Read, AclEntry.DigestScheme, "ann:hash");
        var padding = ann with { Id = "bob:".PadRight(960, 'x') };
        var others = AclEntry.Open with { Permissions = NodePermissions.All & ~NodePermissions.Read };
        return new CreateNode(path, null, Acl: [ann, padding, others]);
    }

    private TreeChanged Change(params TreeOperation[] operations)
    {
        _driver.ChangeTree(operations);
        return _driver.Events.OfType<TreeChanged>().Last();
    }

    private List<CountingWatcher> AddWatchers(int count, string path, WatchKinds kinds)
    {
        var watchers = Enumerable.Range(0, count).Select(_ => new CountingWatcher()).ToList();
        watchers.ForEach(watcher => _table.Add(watcher, path, kinds));
        return watchers;
    }

    private void Fire() => Fire(Enumerable.Repeat(new TreeChange(TreeChangeKind.DataChanged, "/a"), ChangeCount));

    private int Fire(IEnumerable<TreeChange> changes) => _table.FireInSteps(changes, position: 1).Sum();

    private sealed class CountingWatcher(AclIdentity? identity = null) : IWatcher
    {
        public int EventCount { get; private set; }

        public long MemoryBytes { get; private set; }

        public TreeAccess? Access => new TreeAccess(User: null, identity ?? AclIdentity.Anyone);

        public void Notify(in WatchEvent watchEvent) => EventCount++;

        public void OnEventsMissed() => Assert.Fail("The table loses no events.");

        public void OnMemoryChanged(long bytes) => MemoryBytes += bytes;
    }
}
