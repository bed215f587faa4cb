using Ordo.TestKit.ZooKeeper;

namespace Ordo.Benchmarks.Interfaces.Drivers;

/// <summary>One ZooKeeper session that all callers share, with a member of Ordo or with Apache ZooKeeper.</summary>
internal sealed class ZooKeeperDriver(Inputs inputs, ZkConnection session) : TaskDriver(inputs)
{
    protected override Call? FindCall(string feature) =>
        feature switch
        {
            "locks" => LockAsync,
            "tree-reads" => async call => (await SendAsync(ZkRequest.GetData(call.Path))).Data!.Length,
            "tree-writes" => async call => (await SendAsync(ZkRequest.SetData(call.Path, call.Data))).Stat.Version,
            "tree-own-writes" => async call =>
                (await SendAsync(ZkRequest.SetData(call.OwnPath, call.Data))).Stat.Version,
            "tree-children" => async call => (await SendAsync(ZkRequest.GetChildren(call.Path))).Names.Count,
            "tree-descendants" => call => CountDescendantsAsync(call.Path),
            _ => null,
        };

    private async Task<ZkReply> SendAsync(ZkRequest request) => (await session.SendAsync(request)).EnsureSuccess();

    private async Task<long> LockAsync(Request call)
    {
        var created = await SendAsync(ZkRequest.Create($"/{call.LockName}", data: null, CreateMode.Ephemeral));
        await SendAsync(ZkRequest.Delete(created.Path));
        return created.Zxid;
    }

    /// <remarks>The protocol cannot list a subtree, so the client sends one request for each node.</remarks>
    private async Task<long> CountDescendantsAsync(string path)
    {
        var children = (await SendAsync(ZkRequest.GetChildren(path))).Names;
        var counts = await Task.WhenAll(children.Select(child => CountDescendantsAsync($"{path}/{child}")));
        return children.Count + counts.Sum();
    }
}
