namespace Ordo.StateMachine.Tests;

/// <summary>Tests which watchers a <see cref="WatchTable"/> notifies, and its limit on the work per command.</summary>
public sealed class WatchTableTests
{
    private const int WatchersAtLimit = WatchTable.MaxWorkPerCommand / TreeRules.MaxOperations;

    private readonly WatchTable _table = new();

    [Fact]
    public void Commands_within_the_limit_notify_every_watcher()
    {
        var watchers = AddWatchers(WatchersAtLimit, "/", WatchKinds.Recursive);

        FireLargestCommand();
        FireLargestCommand();

        Assert.All(watchers, watcher => Assert.Equal(2 * TreeRules.MaxOperations, watcher.EventCount));
        Assert.DoesNotContain(watchers, watcher => watcher.IsEvicted);
    }

    [Theory]
    [InlineData("/", WatchKinds.Recursive)]
    [InlineData("/a", WatchKinds.Persistent)]
    public void A_command_above_the_limit_evicts_only_the_watchers_that_miss_events(string path, WatchKinds kinds)
    {
        var watchers = AddWatchers(WatchersAtLimit + 1, path, kinds);
        var others = AddWatchers(1, "/", WatchKinds.Persistent).Concat(AddWatchers(1, "/a", WatchKinds.Children));

        FireLargestCommand();

        Assert.Equal(WatchTable.MaxWorkPerCommand, watchers.Sum(watcher => watcher.EventCount));
        Assert.All(watchers, watcher => Assert.True(watcher.IsEvicted));
        Assert.Equal(others, _table.Enumerate().Select(watch => watch.Watcher));
    }

    [Theory]
    [InlineData(ResumedWatch.Data, WatchKinds.Data)]
    [InlineData(ResumedWatch.Children, WatchKinds.Children)]
    public void A_resumed_watch_that_missed_nothing_is_set_again(ResumedWatch watch, WatchKinds kind)
    {
        var watcher = new CountingWatcher();

        _table.Resume(watcher, "/", watch, seenPosition: 1, new StateMachineDriver().State.Tree, position: 1);

        Assert.Equal(0, watcher.EventCount);
        Assert.True(_table.Contains(watcher, "/", kind));
    }

    [Fact]
    public void A_removed_recursive_watch_gets_no_events()
    {
        var watchers = AddWatchers(2, "/", WatchKinds.Recursive);
        _table.Remove(watchers[0], "/", WatchKinds.Recursive);

        FireLargestCommand();

        Assert.Equal([0, TreeRules.MaxOperations], watchers.Select(watcher => watcher.EventCount));
    }

    [Theory]
    [InlineData(WatchKinds.Data, 1)]
    [InlineData(WatchKinds.Children, 0)]
    public void A_data_change_fires_only_data_watches(WatchKinds kinds, int eventCount)
    {
        var watcher = AddWatchers(1, "/a", kinds)[0];

        FireLargestCommand();

        Assert.Equal(eventCount, watcher.EventCount);
    }

    [Fact]
    public void Checking_a_long_acl_counts_as_work()
    {
        var watcher = AddWatchers(1, "/", WatchKinds.Recursive)[0];
        var entry = new AclEntry(NodePermissions.All, AclEntry.DigestScheme, "user:" + new string('x', 4000));

        FireLargestCommand(NodeAcl.Resolve([entry], AclIdentity.Anyone)!.Value);

        Assert.True(watcher.IsEvicted);
    }

    private List<CountingWatcher> AddWatchers(int count, string path, WatchKinds kinds)
    {
        var watchers = Enumerable.Range(0, count).Select(_ => new CountingWatcher()).ToList();
        watchers.ForEach(watcher => _table.Add(watcher, path, kinds));
        return watchers;
    }

    private void FireLargestCommand(NodeAcl acl = default)
    {
        var change = new TreeChange(TreeChangeKind.DataChanged, "/a", acl);
        _table.Fire(new TreeChanged([.. Enumerable.Repeat(change, TreeRules.MaxOperations)]));
    }

    private sealed class CountingWatcher : IWatcher
    {
        public int EventCount { get; private set; }

        public bool IsEvicted { get; private set; }

        public TreeAccess? Access => new TreeAccess(User: null, AclIdentity.Anyone);

        public void Notify(in WatchEvent watchEvent) => EventCount++;

        public void OnEvicted() => IsEvicted = true;
    }
}
