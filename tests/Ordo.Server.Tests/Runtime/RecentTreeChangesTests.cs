using Ordo.Server.Runtime;
using Ordo.StateMachine;
using static Ordo.Server.Tests.ClientContract.TreeAssertions;

namespace Ordo.Server.Tests.Runtime;

public sealed class RecentTreeChangesTests
{
    private static readonly string LongPath = "/" + new string('n', 4000);

    private readonly RecentTreeChanges _history = new();

    [Fact]
    public async Task Wait_ends_just_before_the_first_command_in_its_scope()
    {
        var node = WaitAsync("/a", isRecursive: false);
        var subtree = WaitAsync("/a", isRecursive: true);
        var root = WaitAsync("/", isRecursive: true);
        Record(10, "/ab");

        // One command can emit several events.
        Record(20, "/other");
        Record(20, "/a/b/c");
        Record(30, "/a");
        Assert.Equal((9UL, 19UL, 29UL), (await root, await subtree, await node));
    }

    [Fact]
    public async Task Wait_on_a_quiet_path_ends_long_before_its_position_is_trimmed()
    {
        var wait = WaitAsync("/quiet", isRecursive: true);
        var commandCount = (ulong)(RecentTreeChanges.MaxBytes / LongPath.Length / 2);
        for (ulong position = 1; position <= commandCount; position++)
        {
            Record(position, LongPath);
        }

        Assert.InRange(await wait, 1UL, commandCount);
        Assert.NotNull(ReadAfter(0));
    }

    [Fact]
    public void Partly_trimmed_command_is_missed()
    {
        Record(5, LongPath, count: (RecentTreeChanges.MaxBytes / LongPath.Length) + 1);
        Record(6, "/a");
        Assert.Null(ReadAfter(4));
        Assert.Equal("/a", Assert.Single(ReadAfter(5)!).Change.Path);
    }

    [Fact]
    public async Task Wait_does_not_skip_the_changes_in_a_snapshot()
    {
        var wait = WaitAsync("/a", isRecursive: true);
        Record(5, "/b");
        _history.OnEvents([new SnapshotInstalled(9)], state: null!);
        Assert.Null(ReadAfter(await wait));
        Assert.Empty(ReadAfter(9)!);
    }

    [Fact]
    public void Changes_of_other_nodes_are_not_decoded()
    {
        Record(1, LongPath, count: 500);
        Record(2, "/n/a");
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Single(_history.ReadAfter(0, "/n", isRecursive: true)!);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100 * LongPath.Length);
    }

    private IEnumerable<RecordedChange>? ReadAfter(ulong position) =>
        _history.ReadAfter(position, "/", isRecursive: true);

    private Task<ulong> WaitAsync(string path, bool isRecursive) =>
        _history.WaitAsync(path, isRecursive, Cancellation).WaitAsync(Eventually.DefaultTimeout, Cancellation);

    private void Record(ulong position, string path, int count = 1)
    {
        var changed = new TreeChanged([.. Enumerable.Repeat(new TreeChange(TreeChangeKind.DataChanged, path), count)]);

        // Only the state machine has access to the setter.
        typeof(StateEvent).GetProperty(nameof(StateEvent.Position))!.SetValue(changed, position);
        _history.OnEvents([changed], state: null!);
    }
}
