using System.Text;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>A request that changes the tree. It translates between ZooKeeper's messages and tree operations.</summary>
/// <param name="Types">The type of each operation, which decides the form of its result.</param>
internal sealed record WriteRequest(TreeOperation[] Operations, OpCode[] Types, bool IsMulti)
{
    /// <summary>A lifetime that the tree rejects. It does so at the right place among the errors of a multi.</summary>
    private const NodeLifetime UnknownLifetime = (NodeLifetime)byte.MaxValue;

    public static bool IsWrite(OpCode type) =>
        type
            is OpCode.Create
                or OpCode.Create2
                or OpCode.CreateContainer
                or OpCode.CreateTtl
                or OpCode.Delete
                or OpCode.DeleteContainer
                or OpCode.SetData
                or OpCode.SetAcl
                or OpCode.Multi;

    /// <summary>Reads the body of a request for which <see cref="IsWrite"/> is true.</summary>
    public static WriteRequest Read(OpCode type, JuteReader reader) =>
        type == OpCode.Multi
            ? ReadMulti(reader)
            : new WriteRequest([ReadOperation(type, reader, isInMulti: false)!], [type], IsMulti: false);

    /// <summary>Writes the body of the reply, and returns the error for its header.</summary>
    public ZooKeeperError WriteReply(JuteWriter reply, in CommandResult result)
    {
        var error = ZooKeeperErrors.FromStatus(result.Status);
        var results = (result.Payload as UpdatedTree)?.Results;
        if (!IsMulti)
        {
            if (results is not null)
            {
                WriteResult(reply, Types[0], Operations[0], results[0]);
            }

            return error;
        }

        // A quota applies to the whole transaction. Its error is reported for the first operation.
        var failedIndex = (result.Payload as FailedTreeOperation)?.Index ?? 0;
        for (var i = 0; i < Operations.Length; i++)
        {
            if (results is not null)
            {
                reply.WriteMultiSuccess(GetResultType(Types[i]));
                WriteResult(reply, Types[i], Operations[i], results[i]);
            }
            else if (i < failedIndex)
            {
                reply.WriteMultiError(ZooKeeperError.Ok);
            }
            else
            {
                reply.WriteMultiError(i == failedIndex ? error : ZooKeeperError.RuntimeInconsistency);
            }
        }

        reply.WriteMultiEnd();
        return ZooKeeperError.Ok;
    }

    private static WriteRequest ReadMulti(JuteReader reader)
    {
        List<TreeOperation> operations = [];
        List<OpCode> types = [];
        while (reader.ReadMultiHeader() is { } type)
        {
            // Inside a multi, ZooKeeper 3.8 answers create2 like create, without a stat.
            types.Add(type == OpCode.Create2 ? OpCode.Create : type);
            operations.Add(
                ReadOperation(type, reader, isInMulti: true)
                    ?? throw new DisconnectException($"A multi cannot contain the operation {type}.")
            );
        }

        return new WriteRequest([.. operations], [.. types], IsMulti: true);
    }

    private static TreeOperation? ReadOperation(OpCode type, JuteReader reader, bool isInMulti) =>
        (type, isInMulti) switch
        {
            (OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl, _) => ReadCreate(
                type,
                reader
            ),
            (OpCode.Delete, _) => new DeleteNode(reader.ReadString(), reader.ReadInt32()),
            (OpCode.SetData, _) => new SetNodeData(reader.ReadString(), reader.ReadBuffer(), reader.ReadInt32()),
            (OpCode.Check, isInMulti: true) => new CheckNode(reader.ReadString(), reader.ReadInt32()),
            (OpCode.SetAcl, isInMulti: false) => new SetNodeAcl(
                reader.ReadString(),
                ReadAcl(reader),
                reader.ReadInt32()
            ),
            // The body of this request is a bare path, without a length.
            (OpCode.DeleteContainer, isInMulti: false) => new DeleteNode(
                Encoding.UTF8.GetString(reader.Remaining.Span)
            ),
            _ => null,
        };

    private static CreateNode ReadCreate(OpCode type, JuteReader reader)
    {
        var path = reader.ReadString();
        var data = reader.ReadBuffer();
        var acl = ReadAcl(reader);
        var (lifetime, isSequential) = reader.ReadInt32() switch
        {
            0 => (NodeLifetime.Persistent, false),
            1 => (NodeLifetime.Ephemeral, false),
            2 => (NodeLifetime.Persistent, true),
            3 => (NodeLifetime.Ephemeral, true),
            4 => (NodeLifetime.Container, false),
            5 => (NodeLifetime.Ttl, false),
            6 => (NodeLifetime.Ttl, true),
            _ => (UnknownLifetime, false),
        };
        var ttlMs = type == OpCode.CreateTtl ? reader.ReadInt64() : 0;
        var isOpen = acl is [var only] && only == AclEntry.Open;
        return new CreateNode(path, data, lifetime, isSequential, ttlMs, isOpen ? null : acl);
    }

    private static List<AclEntry> ReadAcl(JuteReader reader) =>
        reader.ReadList(entry => new AclEntry(
            (NodePermissions)entry.ReadInt32(),
            entry.ReadString(),
            entry.ReadString()
        ));

    private static OpCode GetResultType(OpCode type) =>
        type is OpCode.CreateContainer or OpCode.CreateTtl ? OpCode.Create2 : type;

    private static void WriteResult(
        JuteWriter reply,
        OpCode type,
        TreeOperation operation,
        in TreeOperationResult result
    )
    {
        if (operation is CreateNode create)
        {
            reply.WriteString(create.GetCreatedPath(result.SequenceNumber));
        }

        if (GetResultType(type) is OpCode.Create2 or OpCode.SetData or OpCode.SetAcl)
        {
            reply.WriteStat(result.Stat);
        }
    }
}
