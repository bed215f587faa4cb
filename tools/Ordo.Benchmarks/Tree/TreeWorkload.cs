using Ordo.Cli.Bench;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.Benchmarks.Tree;

/// <summary>Callers that read or write their own nodes, or create sequential nodes under one parent.</summary>
/// <remarks>The workload presents each caller to <see cref="LoadRun"/> as a separate member.</remarks>
internal sealed class TreeWorkload(Ensemble ensemble, SessionGroup sessions, ZkRequest[] requests) : IBenchmarkWorkload
{
    private const string Parent = "/bench";
    private const string NodePrefix = $"{Parent}/node-";

    /// <summary>A run ends early after this many creates, so that the nodes fit into Ordo's quota.</summary>
    private const int MaxCreates = 1_000_000;

    private long _replyCount;

    public int MemberCount => requests.Length;

    /// <summary>Measures one run. Its nodes are prepared before the measurement and deleted after it.</summary>
    public static async Task<LoadResult> MeasureAsync(
        Ensemble ensemble,
        SessionGroup sessions,
        OpCode operation,
        LoadPlan plan,
        CancellationToken stop
    )
    {
        var paths = GetPaths(plan.CallerCount).ToList();
        await sessions.SendAsync(ZkRequest.Create(Parent), stop);
        await sessions.WriteAsync(paths.Select(path => ZkRequest.Create(path, SessionGroup.NodeData)), stop);

        var workload = new TreeWorkload(ensemble, sessions, [.. paths.Select(path => CreateRequest(operation, path))]);
        var recorder =
            operation == OpCode.Create
                ? new IdAndLatencyRecorder(MaxCreates, plan.CallerCount)
                : IdAndLatencyRecorder.ForDuration(plan.WarmUpDuration + plan.MeasuredDuration, plan.CallerCount);
        var result = await LoadRun.RunAsync(workload, plan, step: 1, recorder, TimeProvider.System, stop);

        // These deletes succeed only if every acknowledged create has added exactly one node.
        var nodeCount = paths.Count + (operation == OpCode.Create ? result.TotalRequestCount : 0);
        await sessions.WriteAsync(GetPaths(nodeCount).Select(path => ZkRequest.Delete(path)), stop);
        await sessions.SendAsync(ZkRequest.Delete(Parent), stop);
        return result;
    }

    public Task<int> FindLeaderIndexAsync(CancellationToken stop) => Task.FromResult(0);

    public void RestartIdNumberingForNewRun() => _replyCount = 0;

    public async ValueTask<long> RequestIdsAsync(int member)
    {
        var connection = sessions.Connections[member % sessions.Connections.Count];
        (await connection.SendAsync(requests[member])).EnsureSuccess();
        return Interlocked.Increment(ref _replyCount);
    }

    public MemberResourceUsage GetTotalMemberResourceUsage() =>
        new(DiskFlushCount: null, MemberResourceUsage.SumProcessCpuTime(ensemble.ProcessIds), AllocatedBytes: null);

    private static IEnumerable<string> GetPaths(int count) =>
        Enumerable.Range(0, count).Select(number => $"{NodePrefix}{number:D10}");

    private static ZkRequest CreateRequest(OpCode operation, string path) =>
        operation switch
        {
            OpCode.GetData => ZkRequest.GetData(path),
            OpCode.SetData => ZkRequest.SetData(path, SessionGroup.NodeData),
            OpCode.Create => ZkRequest.Create(NodePrefix, SessionGroup.NodeData, CreateMode.PersistentSequential),
            _ => throw new ArgumentOutOfRangeException(nameof(operation)),
        };
}
