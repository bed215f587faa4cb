using System;
using System.Collections.Generic;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The idempotency keys of one sequence or topic. Only <see cref="IdempotencyKeyStore"/> changes it.</summary>
/// <remarks>
/// A key's memory is freed only after that of all older keys in its queue. Keys with very different retentions
/// therefore have separate queues. See <see cref="IdempotencyRecord.QueueId"/>.
/// </remarks>
/// <param name="scopeName">Identifies the resource. It must be unique among all modules.</param>
/// <param name="ownerUserId">The owner of the resource, who is charged for the overhead of the queues.</param>
internal sealed class IdempotencyKeyTable(string scopeName, ulong ownerUserId)
{
    public string ScopeName => scopeName;

    public ulong OwnerUserId => ownerUserId;

    /// <summary>The queues, ordered by ID. None of them is empty.</summary>
    public List<KeyQueue> Queues { get; } = [];

    /// <summary>Computes the seed that makes equal records of different resources hash differently.</summary>
    public static ulong ComputeHashSeed(string scopeName)
    {
        Span<byte> name = stackalloc byte[ResourceNameRules.MaxLength + 1];
        return Hash64.Compute(name[..Encoding.ASCII.GetBytes(scopeName, name)]);
    }

    /// <summary>Finds a key that has not expired. Returns false if <paramref name="key"/> is null.</summary>
    public bool TryFind(KeyDigest? key, long timeMs, out IdempotencyRecord record)
    {
        for (var i = 0; key is not null && i < Queues.Count; i++)
        {
            if (Queues[i].Find(key.Value, timeMs) is { } found)
            {
                record = found;
                return true;
            }
        }

        record = default;
        return false;
    }

    public KeyQueue GetOrCreateQueue(RecordTracker tracker, byte id)
    {
        var index = 0;
        while (index < Queues.Count && Queues[index].Id < id)
        {
            index++;
        }

        if (index == Queues.Count || Queues[index].Id != id)
        {
            Queues.Insert(index, new KeyQueue(tracker.CreateScope(ComputeHashSeed(scopeName)), this, id));
        }

        return Queues[index];
    }

    public Snapshot CaptureSnapshot() => new(Queues.ConvertAll(static queue => queue.Records.CaptureSnapshot()));

    /// <summary>The captured keys, which may be read on another thread. The default value has no keys.</summary>
    internal readonly struct Snapshot(List<RecordLog.RecordLogSnapshot>? queues)
    {
        public void WriteTo(StateSnapshotWriter writer, ulong seed) =>
            queues?.ForEach(log => log.WriteTo(writer, seed));
    }
}
