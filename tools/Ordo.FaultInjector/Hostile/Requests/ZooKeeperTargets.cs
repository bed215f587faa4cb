using Ordo.TestKit.ZooKeeper;

namespace Ordo.FaultInjector.Hostile;

/// <summary>Derives targets from the ZooKeeper opcodes.</summary>
internal static class ZooKeeperTargets
{
    public static ZooKeeperPayload Ping { get; } = new(ToFrame(ZkRequest.Ping()));

    public static IEnumerable<Target> List()
    {
        foreach (var opCode in Enum.GetValues<OpCode>())
        {
            yield return Create($"{opCode}", values => CreateRequest(opCode, values));
        }

        foreach (var opCode in (OpCode[])[OpCode.Create, OpCode.Create2, OpCode.SetData, OpCode.Delete])
        {
            yield return Create($"Multi.{opCode}", values => ZkRequest.Multi(CreateList(opCode, values)));
        }

        yield return Create("MultiRead.GetChildren", values =>
            ZkRequest.MultiRead(CreateList(OpCode.GetChildren, values))
        );
        yield return new Target("zk.Resume", values => Ping with { Session = values.Session });
    }

    public static byte[] ToFrame(ZkRequest request, int trailingBytes = 0)
    {
        byte[] packet =
        [
            .. Jute.Encode(request.Xid ?? 1, request.OpCode),
            .. request.Body.Span,
            .. new byte[trailingBytes],
        ];
        return Jute.Encode(packet);
    }

    private static Target Create(string name, Func<FieldValues, ZkRequest> create) =>
        new($"zk.{name}", values => new ZooKeeperPayload(ToFrame(create(values), values.Mutation.UnknownBytes)));

    private static ZkRequest[] CreateList(OpCode opCode, FieldValues values) =>
        values.CreateList(() => CreateRequest(opCode, values));

    private static ZkRequest CreateRequest(OpCode opCode, FieldValues values)
    {
        var path = values.NextPath();
        return opCode switch
        {
            OpCode.Create => ZkRequest.Create(path, values.Data, CreateMode.EphemeralSequential, CreateAcl()),
            OpCode.Create2 => ZkRequest.Create2(path, values.Data, CreateMode.PersistentSequential, CreateAcl()),
            OpCode.CreateContainer => ZkRequest.Create(path, values.Data, CreateMode.Container, CreateAcl()),
            OpCode.CreateTtl => ZkRequest.Create(path, values.Data, CreateMode.TtlSequential, CreateAcl(), ttlMs: 1),
            OpCode.Delete or OpCode.Check => new ZkRequest(opCode, path, ZkRequest.AnyVersion),
            OpCode.DeleteContainer => ZkRequest.DeleteContainer(path),
            OpCode.SetData => ZkRequest.SetData(path, values.Data),
            OpCode.SetAcl => ZkRequest.SetAcl(path, CreateAcl()),
            OpCode.Multi => ZkRequest.Multi(CreateList(OpCode.Check, values)),
            OpCode.MultiRead => ZkRequest.MultiRead(CreateList(OpCode.GetData, values)),
            OpCode.AddWatch => ZkRequest.AddWatch(path, recursive: true),
            OpCode.CheckWatches or OpCode.RemoveWatches => new ZkRequest(opCode, path, WatcherType.Any),
            OpCode.SetWatches => ZkRequest.SetWatches(0, CreatePaths(), CreatePaths(), CreatePaths()),
            OpCode.SetWatches2 => ZkRequest.SetWatches2(0, [], [], [], CreatePaths(), CreatePaths()),
            OpCode.Auth => ZkRequest.Auth("digest", $"{path}:password"),
            OpCode.Ping or OpCode.WhoAmI or OpCode.CloseSession or OpCode.Error => new ZkRequest(opCode),

            // Most other requests consist of a path and a flag that sets a watch, or of a path alone.
            _ => new ZkRequest(opCode, path, true),
        };

        Acl[] CreateAcl() => values.CreateList(() => Acl.World());

        string[] CreatePaths() => values.CreateList(values.NextPath);
    }
}
