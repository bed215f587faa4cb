using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Issues one ID for each new idempotency key. The payload is <see cref="IdsForKeys"/>.</summary>
/// <remarks>
/// For a key that gets an ID, the effect equals that of a <see cref="NextIdsCommand"/>. The other keys have no effect.
/// The sender learns their stored result, or the reason for their rejection, from such a command for each of them.
/// </remarks>
public sealed record NextIdsForKeysCommand(string Name, IReadOnlyList<string> Keys, bool CreateIfMissing = true)
    : Command
{
    /// <summary>The most keys of a command. Each has one bit in the result.</summary>
    public const int MaxKeys = 64;

    public override string TargetName => Name;

    internal static CommandDefinition<NextIdsForKeysCommand> Definition { get; } =
        new(kind: 11, Permission.Write, Read) { ValidateInPlace = IsValid, IsBatchable = true };

    public override bool FitsInBatch => Keys.Count <= BatchCommand.MaxRecordsPerItem;

    public override string? Validate() =>
        Keys.Count is < 1 or > MaxKeys
            ? $"Send 1 to {MaxKeys} idempotency keys in one request."
            : SequenceRules.ValidateName(Name)
                ?? Keys.Select(IdempotencyKeyRules.Validate).FirstOrDefault(static error => error is not null);

    public override IEnumerable<(string Name, object Value)> DescribeFields() => [("keys", string.Join(' ', Keys))];

    public override long EstimateWork(IStateView state) => Keys.Count * CommandWork.Simple;

    /// <summary>Reads the fields of a valid command without allocating.</summary>
    /// <returns>The part of <paramref name="buffer"/> that holds the digests of the keys.</returns>
    internal static Span<KeyDigest> ReadDigests(
        ReadOnlySpan<byte> fields,
        Span<KeyDigest> buffer,
        out bool createIfMissing
    )
    {
        var reader = new ByteReader(fields);
        createIfMissing = reader.ReadBool();
        var digests = buffer[..reader.ReadBoundedVarInt32(MaxKeys)];
        foreach (ref var digest in digests)
        {
            KeyDigest.ReadKey(ref reader, out var value);
            digest = value!.Value;
        }

        return digests;
    }

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteBool(CreateIfMissing);
        writer.WriteVarUInt64((ulong)Keys.Count);
        foreach (var key in Keys)
        {
            KeyDigest.WriteKey(writer, key);
        }
    }

    private static NextIdsForKeysCommand Read(string name, ref ByteReader reader)
    {
        var createIfMissing = reader.ReadBool();
        var keys = new string[reader.ReadBoundedVarInt32(MaxKeys)];
        foreach (ref var key in keys.AsSpan())
        {
            key = Encoding.ASCII.GetString(KeyDigest.ReadKey(ref reader, out _));
        }

        return new NextIdsForKeysCommand(name, keys, createIfMissing);
    }

    private static bool IsValid(ReadOnlySpan<byte> name, ReadOnlySpan<byte> fields)
    {
        var reader = new ByteReader(fields);
        reader.ReadBool();
        var count = reader.ReadBoundedVarInt32(MaxKeys);
        for (var i = 0; i < count; i++)
        {
            if (!IdempotencyKeyRules.IsValid(KeyDigest.ReadKey(ref reader, out _)))
            {
                return false;
            }
        }

        return count > 0 && reader.IsFullyConsumed && ResourceNameRules.IsValid(name);
    }
}

/// <summary>The consecutive IDs that a <see cref="NextIdsForKeysCommand"/> has issued in the order of its keys.</summary>
/// <param name="IssuedKeys">Bit i is set if the key at index i has received an ID.</param>
public sealed record IdsForKeys(ulong IssuedKeys, long FirstId = 0, long Step = 0) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 24, static (ref reader) =>
            new IdsForKeys(reader.ReadUInt64(), reader.ReadVarInt64(), reader.ReadVarInt64())
        );

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteUInt64(IssuedKeys);
        writer.WriteVarInt64(FirstId);
        writer.WriteVarInt64(Step);
    }
}
