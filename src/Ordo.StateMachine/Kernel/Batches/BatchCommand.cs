using System.Collections.Generic;
using System.Diagnostics;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Several small commands of one sender in one log entry. The payload is <see cref="BatchResults"/>.</summary>
/// <remarks>
/// A batch is not a transaction. It has the same effect as its commands would have in consecutive entries, so each of
/// them gets its own position, permission check and result. It only saves the work that members do for each entry.
/// </remarks>
public sealed record BatchCommand(IReadOnlyList<BatchItem> Items) : Command
{
    /// <summary>The most commands in a batch. A member applies them in one step, so this must be quick.</summary>
    public const int MaxItems = 64;

    /// <summary>
    /// A command with more messages, keys or document numbers than this gets its own log entry instead of joining a
    /// batch.
    /// </summary>
    internal const int MaxRecordsPerItem = 16;

    /// <summary>
    /// A command whose messages are larger than this in total gets its own log entry instead of joining a batch.
    /// </summary>
    internal const int MaxPayloadBytesPerItem = 1024;

    /// <remarks>
    /// No module registers this definition, and its decoder is never called. A batch can contain the commands of any
    /// module, so <see cref="BatchReader"/> decodes it with the definitions of all modules.
    /// </remarks>
    internal static CommandDefinition<BatchCommand> Definition { get; } =
        new(kind: 33, Permission.None, static (_, ref _) => throw new UnreachableException("Use a BatchReader."));

    public override int RequestCount => Items.Count;

    public override long PayloadSizeBytes
    {
        get
        {
            long bytes = 0;
            foreach (var item in Items)
            {
                bytes += item.Command.PayloadSizeBytes;
            }

            return bytes;
        }
    }

    public override long EstimateWork(IStateView state)
    {
        long work = 0;
        foreach (var item in Items)
        {
            work += item.Command.EstimateWork(state);
        }

        return work;
    }

    public override string? Validate()
    {
        if (Items.Count is < 1 or > MaxItems || Fence is not null)
        {
            return $"A batch must have 1 to {MaxItems} commands, and no fence of its own.";
        }

        foreach (var item in Items)
        {
            if (item.Validate() is { } error)
            {
                return error;
            }
        }

        return null;
    }

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)Items.Count);
        foreach (var item in Items)
        {
            item.WriteTo(writer);
        }
    }
}
