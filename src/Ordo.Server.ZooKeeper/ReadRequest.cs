using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>What a read needs besides its own fields.</summary>
/// <param name="MaxReplyBytes">A longer reply is discarded, so it need not be completed.</param>
internal readonly record struct ReadContext(
    TreeVersion Tree,
    TreeAccess Access,
    ulong SessionId,
    int MaxPacketBytes,
    long MaxReplyBytes
);

/// <summary>A request that reads the tree. Its reply depends only on the <see cref="ReadContext"/>.</summary>
internal abstract record ReadRequest
{
    /// <summary>
    /// Reads the body of a request. Returns null and reads nothing if this type of request is not a read.
    /// </summary>
    public static ReadRequest? Read(OpCode type, JuteReader reader) =>
        type switch
        {
            OpCode.Exists or OpCode.GetData or OpCode.GetChildren or OpCode.GetChildren2 => new NodeRead(
                type,
                reader.ReadString(),
                SetsWatch: reader.ReadBool()
            ),
            OpCode.GetAcl or OpCode.GetAllChildrenNumber => new NodeRead(type, reader.ReadString(), SetsWatch: false),
            OpCode.GetEphemerals => new EphemeralsRead(reader.ReadString()),
            OpCode.MultiRead => ReadMulti(reader),
            _ => null,
        };

    /// <summary>Returns whether the user has a permission on all paths of the request.</summary>
    public abstract bool IsPermitted(TreeAccess access);

    /// <summary>Writes the body of the reply, and returns the error for its header.</summary>
    public abstract ZooKeeperError WriteReply(JuteWriter reply, in ReadContext context);

    protected static void WriteStrings(JuteWriter reply, int count, IEnumerable<string> strings, long maxReplyBytes)
    {
        reply.WriteInt32(count);
        foreach (var text in strings.TakeWhile(_ => reply.Length <= maxReplyBytes))
        {
            reply.WriteString(text);
        }
    }

    private static MultiRead ReadMulti(JuteReader reader)
    {
        List<NodeRead> reads = [];
        while (reader.ReadMultiHeader() is { } type)
        {
            if (type is not (OpCode.GetData or OpCode.GetChildren))
            {
                throw new DisconnectException($"A multiRead cannot contain the operation {type}.");
            }

            if (reads.Count == TreeRules.MaxNodesPerRead)
            {
                throw new DisconnectException($"A multiRead can have at most {TreeRules.MaxNodesPerRead} operations.");
            }

            reads.Add(new NodeRead(type, reader.ReadString(), SetsWatch: reader.ReadBool()));
        }

        return new MultiRead(reads);
    }
}

/// <summary>Reads one node.</summary>
internal sealed record NodeRead(OpCode Type, string Path, bool SetsWatch) : ReadRequest
{
    public override bool IsPermitted(TreeAccess access) =>
        Type == OpCode.Exists ? access.MayReadStat(Path) : access.MayRead(Path);

    /// <summary>Sets the watch, unless the read has failed. Only <c>exists</c> can watch a missing node.</summary>
    public void AddWatch(WatchTable watches, IWatcher watcher, ZooKeeperError error)
    {
        if ((error, Type) is (ZooKeeperError.Ok, _) or (ZooKeeperError.NoNode, OpCode.Exists) && TreePath.IsValid(Path))
        {
            watches.Add(watcher, Path, Type is OpCode.Exists or OpCode.GetData ? WatchKinds.Data : WatchKinds.Children);
        }
    }

    public override ZooKeeperError WriteReply(JuteWriter reply, in ReadContext context)
    {
        var error = Find(context.Tree, context.Access, out var node);
        if (node is not null)
        {
            WriteResult(reply, node, context);
        }

        return error;
    }

    /// <summary>Writes the reply as one result of a <see cref="MultiRead"/>.</summary>
    public void WriteMultiResult(JuteWriter reply, in ReadContext context)
    {
        var error = Find(context.Tree, context.Access, out var node);
        if (node is null)
        {
            reply.WriteMultiError(error);
            return;
        }

        reply.WriteMultiSuccess(Type);
        WriteResult(reply, node, context);
    }

    private static void WriteAcl(JuteWriter reply, IReadOnlyList<AclEntry> acl)
    {
        reply.WriteInt32(acl.Count);
        foreach (var entry in acl)
        {
            reply.WriteInt32((int)entry.Permissions);
            reply.WriteString(entry.Scheme);
            reply.WriteString(entry.Id);
        }
    }

    private ZooKeeperError Find(TreeVersion tree, TreeAccess access, out TreeNode? node)
    {
        if (Type != OpCode.Exists)
        {
            var permissions =
                Type == OpCode.GetAcl ? NodePermissions.Read | NodePermissions.Admin : NodePermissions.Read;
            return ZooKeeperErrors.FromStatus(access.Read(tree, Path, permissions, out node));
        }

        node = null;
        if (Path.Contains('\0', StringComparison.Ordinal))
        {
            return ZooKeeperError.BadArguments; // ZooKeeper makes this check for no other read.
        }

        if (!access.MayReadStat(Path))
        {
            return ZooKeeperError.NoAuth;
        }

        node = tree.Find(Path);
        return node is null ? ZooKeeperError.NoNode : ZooKeeperError.Ok;
    }

    private void WriteResult(JuteWriter reply, TreeNode node, in ReadContext context)
    {
        switch (Type)
        {
            case OpCode.GetData when node.IsDataNull:
                reply.WriteNull();
                break;
            case OpCode.GetData:
                reply.WriteBuffer(node.Data.Span);
                break;
            case OpCode.GetChildren or OpCode.GetChildren2:
                WriteStrings(reply, node.Stat.ChildCount, context.Tree.EnumerateChildren(Path), context.MaxReplyBytes);
                break;
            case OpCode.GetAcl:
                WriteAcl(reply, context.Access.GetVisibleAcl(node));
                break;
            case OpCode.GetAllChildrenNumber:
                reply.WriteInt32(context.Tree.CountDescendants(Path));
                break;
        }

        if (Type is not (OpCode.GetChildren or OpCode.GetAllChildrenNumber))
        {
            reply.WriteStat(node.Stat);
        }
    }
}

/// <summary>
/// Reads several nodes from one version of the tree. Each read can fail separately, and none sets a watch.
/// </summary>
/// <remarks>
/// It runs in one turn, because it must not keep its version. A short request can repeat an expensive read many times,
/// so it fails if reads remain once the results and the checked ACLs exceed a multiple of the packet limit.
/// </remarks>
internal sealed record MultiRead(List<NodeRead> Reads) : ReadRequest
{
    private const long MaxPacketsOfWork = 2;

    public override bool IsPermitted(TreeAccess access) => Reads.TrueForAll(read => read.IsPermitted(access));

    public override ZooKeeperError WriteReply(JuteWriter reply, in ReadContext context)
    {
        long aclBytes = 0;
        foreach (var read in Reads)
        {
            if (reply.Length + aclBytes > MaxPacketsOfWork * context.MaxPacketBytes)
            {
                reply.Clear();
                return ZooKeeperError.MarshallingError;
            }

            read.WriteMultiResult(reply, context);
            if (read.IsPermitted(context.Access))
            {
                aclBytes += context.Tree.Find(read.Path)?.Acl.SizeBytes ?? 0;
            }
        }

        reply.WriteMultiEnd();
        return ZooKeeperError.Ok;
    }
}

/// <summary>Lists the session's own ephemeral nodes whose paths begin with a prefix.</summary>
internal sealed record EphemeralsRead(string Prefix) : ReadRequest
{
    public override bool IsPermitted(TreeAccess access) => true;

    public override ZooKeeperError WriteReply(JuteWriter reply, in ReadContext context)
    {
        var paths = context
            .Tree.GetEphemerals(context.SessionId)
            .Where(path => path.StartsWith(Prefix, StringComparison.Ordinal))
            .ToList();
        WriteStrings(reply, paths.Count, paths, context.MaxReplyBytes);
        return ZooKeeperError.Ok;
    }
}
