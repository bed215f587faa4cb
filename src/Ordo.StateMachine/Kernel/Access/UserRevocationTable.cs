using System;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Remembers when each user name was last revoked.</summary>
/// <remarks>
/// A certificate identifies its user by name alone. Without this table, the certificates of a revoked user would become
/// valid again when a new user is created with the same name.
/// </remarks>
internal sealed class UserRevocationTable(RecordTracker tracker)
{
    internal const int MaxUserNames = 10_000;

    /// <summary>
    /// The dictionary key of a special entry, whose revocation time applies to every user name. A revocation can be
    /// lost when the table overflows or a backup is restored. The special entry keeps the affected certificates
    /// invalid. No real user has this name.
    /// </summary>
    private const string AllUserNamesKey = "";

    private readonly RowTable<string, RevocationRow> _rows = new(tracker, StringComparer.Ordinal);

    /// <summary>
    /// Returns when a user name was last revoked, in Unix milliseconds, or 0 if it never was. A revocation that applies
    /// to all user names also counts.
    /// </summary>
    public long GetLastRevokedAtMs(string name) =>
        Math.Max(_rows.GetValueOrDefault(name).RevokedAtMs, _rows.GetValueOrDefault(AllUserNamesKey).RevokedAtMs);

    /// <summary>
    /// Records a revocation. If the table is full, the oldest entry is evicted and its time is applied to all names, so
    /// that the certificates of the evicted name stay invalid.
    /// </summary>
    public void Add(string name, long timeMs)
    {
        RecordLatestRevocation(name, timeMs);
        while (_rows.Count > MaxUserNames)
        {
            var oldest = _rows.Values.Where(row => row.UserName != AllUserNamesKey).MinBy(row => row.RevokedAtMs);
            _rows.Remove(oldest.UserName);
            RecordLatestRevocation(AllUserNamesKey, oldest.RevokedAtMs);
        }
    }

    /// <summary>Records that every user name counts as revoked at <paramref name="timeMs"/>.</summary>
    public void AddForAllNames(long timeMs) => Add(AllUserNamesKey, timeMs);

    public ISnapshotPart CaptureSnapshot() => new RowsSnapshotPart<RevocationRow>([.. _rows.Values]);

    public bool TryLoadSnapshotRecord(ref ByteReader fields)
    {
        var name = fields.ReadString();
        var timeMs = (long)fields.ReadVarUInt64();
        var isValid = !fields.HasFailed && timeMs >= 0 && _rows.Count < MaxUserNames;
        if (!isValid || _rows.ContainsKey(name))
        {
            return false;
        }

        _rows.Set(name, new RevocationRow(name, timeMs));
        return true;
    }

    private void RecordLatestRevocation(string name, long timeMs)
    {
        var latest = Math.Max(timeMs, _rows.GetValueOrDefault(name).RevokedAtMs);
        _rows.Set(name, new RevocationRow(name, latest));
    }

    private readonly record struct RevocationRow(string UserName, long RevokedAtMs) : IStateRecord
    {
        public Charge Charge => Charge.None;

        public void WriteTo(ByteWriter writer)
        {
            writer.WriteByte((byte)AccessRecordKind.UserRevocation);
            writer.WriteString(UserName);
            writer.WriteVarUInt64((ulong)RevokedAtMs);
        }
    }
}
