using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The idempotency keys of one sequence or topic. Only <see cref="IdempotencyKeyStore"/> changes it.</summary>
/// <remarks>Keys expire in the order of their queue, so short-lived keys have a queue of their own.</remarks>
/// <param name="scopeName">Identifies the resource. It must be unique among all modules.</param>
internal sealed class IdempotencyKeyTable(string scopeName)
{
    private KeyQueue? _ordinary;
    private KeyQueue? _shortLived;

    public IEnumerable<KeyQueue> NonEmptyQueues =>
        new[] { _ordinary, _shortLived }.OfType<KeyQueue>().Where(static queue => queue.Count > 0);

    /// <summary>Computes the seed that makes equal records of different resources hash differently.</summary>
    public static ulong ComputeHashSeed(string scopeName)
    {
        Span<byte> name = stackalloc byte[ResourceNameRules.MaxLength + 1];
        return Hash64.Compute(name[..Encoding.ASCII.GetBytes(scopeName, name)]);
    }

    /// <summary>Finds a key that has not expired. Returns false if <paramref name="key"/> is null.</summary>
    public bool TryFind(KeyDigest? key, long timeMs, out IdempotencyRecord record)
    {
        var queue = key is { IsShortLived: true } ? _shortLived : _ordinary;
        var found = key is null ? null : queue?.Find(key.Value);
        record = found.GetValueOrDefault();
        return found?.ExpiresAtMs > timeMs;
    }

    /// <summary>Computes when a new key expires. A key never expires before an older key of its queue.</summary>
    public long ComputeExpiry(KeyDigest key, long timeMs, long retentionMs)
    {
        var maxRetentionMs = key.IsShortLived ? IdempotencyKeyRules.ShortLivedRetentionMs : long.MaxValue;
        return Math.Max(timeMs + Math.Min(retentionMs, maxRetentionMs), GetOrCreateQueue(key).LatestExpiresAtMs);
    }

    public KeyQueue GetOrCreateQueue(KeyDigest key) =>
        key.IsShortLived
            ? _shortLived ??= new KeyQueue(scopeName + " (short-lived)", ComputeHashSeed(scopeName))
            : _ordinary ??= new KeyQueue(scopeName, ComputeHashSeed(scopeName));

    public Snapshot CaptureSnapshot() =>
        new(_ordinary?.Records.CaptureSnapshot(), _shortLived?.Records.CaptureSnapshot());

    /// <summary>The captured keys, which may be read on another thread. The default value has no keys.</summary>
    internal readonly struct Snapshot(RecordLog.RecordLogSnapshot? ordinary, RecordLog.RecordLogSnapshot? shortLived)
    {
        public void WriteTo(StateSnapshotWriter writer, ulong seed)
        {
            ordinary?.WriteTo(writer, seed);
            shortLived?.WriteTo(writer, seed);
        }
    }
}
