using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Executes operations on the tree as one transaction. Either all of them take effect, or none does.</summary>
/// <remarks>
/// The payload of a success is <see cref="UpdatedTree"/>. If an operation fails, the payload is
/// <see cref="FailedTreeOperation"/>. The command has no target name, because each path is authorized separately.
/// </remarks>
/// <param name="LeaseId">
/// The lease that owns new ephemeral nodes, or 0. If the lease has ended, the command fails.
/// </param>
/// <param name="ConnectionWrite">The command's place among the writes of the lease's connection, if it has one.</param>
public sealed record UpdateTreeCommand(
    IReadOnlyList<TreeOperation> Operations,
    AclIdentity Identity,
    ulong LeaseId = 0,
    ConnectionWrite? ConnectionWrite = null
) : Command
{
    /// <summary>The nodes of locks and elections are smaller than this, so they work while disk space is low.</summary>
    private const int BulkDataBytes = 1024;

    internal static CommandDefinition<UpdateTreeCommand> Definition { get; } =
        new(kind: 144, Permission.None, static (_, ref reader) => Read(ref reader, checksCreation: false))
        {
            NotifiesAllMembers = true,
        };

    /// <summary>The same fields, for a transaction with a <see cref="CheckNode.ExpectedCreatedPosition"/>.</summary>
    internal static CommandDefinition<UpdateTreeCommand> CreationCheckDefinition { get; } =
        new(kind: 146, Permission.None, static (_, ref reader) => Read(ref reader, checksCreation: true))
        {
            NotifiesAllMembers = true,
            RequiredFeatureLevel = FeatureLevel.Second,
        };

    /// <remarks>
    /// The writes of a connection are numbered without gaps, so a rejection would end the connection. Its front end
    /// therefore checks each write before it numbers it.
    /// </remarks>
    public override bool AddsBulkData => ConnectionWrite is null && Operations.Sum(MeasureData) > BulkDataBytes;

    public override long PayloadSizeBytes
    {
        get
        {
            long total = 0;
            for (var i = 0; i < Operations.Count; i++)
            {
                total += Operations[i].Measure(Identity);
            }

            return total;
        }
    }

    public override string? Validate()
    {
        if (Operations.Count > TreeRules.MaxOperations)
        {
            return $"A transaction can have at most {TreeRules.MaxOperations} operations, not {Operations.Count}. "
                + "Split it into several transactions.";
        }

        if (PayloadSizeBytes > TreeRules.MaxTransactionBytes)
        {
            return "The paths, data and ACLs of the request exceed 1 MiB. Send less data in one request.";
        }

        var mayHaveManyAncestors = Operations.Count * TreePath.MaxDepth > TreeRules.MaxAncestors;
        if (
            mayHaveManyAncestors
            && Ancestors.CountDistinct(Operations.Select(operation => operation.Path)) > TreeRules.MaxAncestors
        )
        {
            return $"The nodes of a transaction can have at most {TreeRules.MaxAncestors} distinct ancestors. "
                + "Split it into several transactions.";
        }

        return Operations.Count > 1 && Operations.Any(operation => operation is SetNodeAcl)
            ? "An ACL cannot be set together with other operations. Set it in a separate request."
            : Identity.Validate();
    }

    public override IEnumerable<(string Name, object Value)> DescribeFields() =>
        [("operations", string.Join(", ", Operations.Select(Describe))), ("lease", (long)LeaseId)];

    public override long EstimateWork(IStateView state)
    {
        // Each operation may compare every digest ID with the entries of an ACL.
        var workPerOperation = CommandWork.IndexChange + (CommandWork.Simple * Identity.DigestIds.Count);
        var work = (workPerOperation * Math.Max(1, Operations.Count)) + CommandWork.ForPayload(PayloadSizeBytes);
        for (var i = 0; i < Operations.Count; i++)
        {
            work += CommandWork.ForText(Operations[i].Path.Length);
        }

        if (Operations is [SetNodeAcl])
        {
            // This operation rewrites the whole node, which a command that is not applied yet may have enlarged.
            work += CommandWork.ForPayload(TreeRules.MaxDataBytes);
        }

        if (state.Tree.RestrictedNodeCount > 0)
        {
            // A change records the ACLs on its path.
            var levelCount = Operations.Sum(operation => Math.Min(operation.Path.Count('/'), TreePath.MaxDepth));
            work += CommandWork.ForPayload((long)TreeRules.MaxAclBytes * levelCount);
        }

        return work;
    }

    internal override CommandDefinition GetDefinition() =>
        ChecksCreation(Operations) ? CreationCheckDefinition : Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)Operations.Count);
        for (var i = 0; i < Operations.Count; i++)
        {
            Operations[i].WriteTo(writer);
        }

        Identity.WriteTo(writer);
        writer.WriteVarUInt64(LeaseId);
        StateMachine.ConnectionWrite.WriteOptional(writer, ConnectionWrite);
    }

    /// <remarks>An invalid path is left out, because it may contain control characters.</remarks>
    private static string Describe(TreeOperation operation) =>
        $"{operation.GetType().Name} {(TreePath.IsValid(operation.Path) ? operation.Path : "?")}";

    private static long MeasureData(TreeOperation operation) =>
        operation switch
        {
            CreateNode create => create.Data?.Length ?? 0,
            SetNodeData set => set.Data?.Length ?? 0,
            _ => 0,
        };

    private static bool ChecksCreation(IReadOnlyList<TreeOperation> operations) =>
        operations.Any(static operation => operation is CheckNode { ExpectedCreatedPosition: not null });

    private static UpdateTreeCommand Read(ref ByteReader reader, bool checksCreation)
    {
        var operations = new TreeOperation[reader.ReadBoundedVarInt32(TreeRules.MaxOperations)];
        for (var i = 0; i < operations.Length; i++)
        {
            operations[i] = TreeOperation.Read(ref reader);
        }

        // Otherwise, the older kind could bring the check into a cluster whose feature level is too low.
        if (ChecksCreation(operations) != checksCreation)
        {
            reader.MarkFailed();
        }

        return new UpdateTreeCommand(
            operations,
            AclIdentity.Read(ref reader),
            reader.ReadVarUInt64(),
            StateMachine.ConnectionWrite.ReadOptional(ref reader)
        );
    }
}

/// <summary>Deletes a batch of empty containers and expired TTL nodes. Only members propose this command.</summary>
public sealed record SweepTreeCommand : Command
{
    internal static CommandDefinition<SweepTreeCommand> Definition { get; } =
        new(kind: 145, Permission.Admin, static (_, ref _) => new()) { NotifiesAllMembers = true };

    public override string? Validate() => null;

    internal override CommandDefinition GetDefinition() => Definition;
}
