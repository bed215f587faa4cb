using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Generates random operations and watches. It keeps the tree small, so that they often meet at a node.
/// </summary>
/// <param name="checker">Provides the current nodes, so that many operations succeed.</param>
/// <param name="featureLevel">The lowest feature level that the cluster has during the run.</param>
internal sealed class TreeWorkload(SeededRandom random, TreeChecker checker, int featureLevel)
{
    private const int TargetNodeCount = 16;
    private const int MaxParentPathLength = 16;

    private static readonly string[] DigestIds = ["ann:hash", "bob:hash"];

    public static AclIdentity GetIdentity(int clientNumber) => new([DigestIds[clientNumber % DigestIds.Length]]);

    public IReadOnlyList<TreeOperation> GenerateTransaction()
    {
        if (random.NextBool(0.05))
        {
            return [new SetNodeAcl(PickExistingPath(), PickAcl(), PickVersion())];
        }

        List<TreeOperation> operations = [GenerateOperation(sharedPath: null)];
        var count = PickOneOf(1, 1, 2, 3);
        while (operations.Count < count)
        {
            operations.Add(GenerateOperation(random.NextBool(0.5) ? operations[^1].Path : null));
        }

        return operations;
    }

    public ClientWatch GenerateWatch()
    {
        var kind = random.NextBool(0.8)
            ? PickOneOf(WatchKinds.Data, WatchKinds.Children)
            : PickOneOf(WatchKinds.Persistent, WatchKinds.Recursive);
        return new ClientWatch(random.NextBool(0.7) ? PickParentPath() : PickNewPath(), kind);
    }

    private TreeOperation GenerateOperation(string? sharedPath) =>
        random.Next(10) switch
        {
            < 5 when checker.Nodes.Count < TargetNodeCount => GenerateCreate(sharedPath ?? PickNewPath()),
            < 6 => new DeleteNode(sharedPath ?? PickExistingPath(), PickVersion()),
            < 9 => new SetNodeData(sharedPath ?? PickExistingPath(), PickData(), PickVersion()),
            _ => GenerateCheck(sharedPath ?? PickExistingPath()),
        };

    /// <remarks>Another client may recreate the node before the check is applied.</remarks>
    private CheckNode GenerateCheck(string path)
    {
        var checksCreation = featureLevel >= FeatureLevel.Second && random.NextBool(0.5);
        var position = checker.Nodes.TryGetValue(path, out var node) ? node.Stat.CreatedPosition : 0;
        return new CheckNode(path, PickVersion(), checksCreation ? position : null);
    }

    private CreateNode GenerateCreate(string path)
    {
        var lifetime = PickOneOf(Enum.GetValues<NodeLifetime>());
        return new CreateNode(
            path,
            PickData(),
            lifetime,
            IsSequential: path.Length <= MaxParentPathLength && random.NextBool(0.2),
            TtlMs: lifetime == NodeLifetime.Ttl ? random.NextInRange(1, 2000) : 0,
            random.NextBool(0.2) ? PickAcl() : null
        );
    }

    private string PickExistingPath()
    {
        var paths = checker.Nodes.Keys.Where(path => !TreeModel.InitialNodes.ContainsKey(path)).ToArray();
        return paths.Length == 0 ? "/a" : PickOneOf(paths);
    }

    private string PickParentPath() =>
        PickExistingPath() is { Length: <= MaxParentPathLength } path && random.NextBool(0.75) ? path : TreePath.Root;

    /// <remarks>The path <c>/a-</c> starts with <c>/a</c>, and sorts between that node and its children.</remarks>
    private string PickNewPath() => ModelNode.GetChildPath(PickParentPath(), PickOneOf("a", "a-", "b"));

    private int PickVersion() => random.NextBool(0.8) ? TreeRules.AnyVersion : random.Next(2);

    private byte[]? PickData() =>
        random.NextBool(0.1) ? null : [.. Enumerable.Repeat((byte)random.Next(256), random.Next(4))];

    private AclEntry[] PickAcl() =>
        [
            new(NodePermissions.All, AclEntry.DigestScheme, PickOneOf(DigestIds)),
            AclEntry.Open with
            {
                Permissions = (NodePermissions)random.Next((int)NodePermissions.All),
            },
        ];

    private T PickOneOf<T>(params T[] values) => values[random.Next(values.Length)];
}
