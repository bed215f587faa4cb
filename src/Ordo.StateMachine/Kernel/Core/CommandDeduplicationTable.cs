using System;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Remembers the last applied command of each member, so that its commands take effect once and in order.
/// </summary>
internal sealed class CommandDeduplicationTable(RecordTracker tracker)
{
    private readonly StoredRow<LastAppliedCommandRow>?[] _lastAppliedByMember = new StoredRow<LastAppliedCommandRow>?[
        MemberId.MaxValue + 1
    ];

    /// <summary>
    /// Returns the row that identifies a member's last applied command. All fields are 0 if no command of that member
    /// has been applied.
    /// </summary>
    public LastAppliedCommandRow GetLastApplied(MemberId member) => _lastAppliedByMember[member.Value]?.Row ?? default;

    /// <summary>
    /// Checks whether a command is the next one expected from its member, or is a duplicate, out of order, or from
    /// before a restart.
    /// </summary>
    public ApplyOutcome CheckForDuplicateOrOutOfOrder(Origin origin)
    {
        var last = GetLastApplied(origin.Member);
        if (origin.Incarnation < last.Incarnation)
        {
            return ApplyOutcome.StaleIncarnation;
        }

        var lastNumber = origin.Incarnation == last.Incarnation ? last.CommandNumber : 0;
        if (origin.CommandNumber <= lastNumber)
        {
            return ApplyOutcome.DuplicateOrigin;
        }

        return origin.CommandNumber == lastNumber + 1 ? ApplyOutcome.Applied : ApplyOutcome.OriginOutOfOrder;
    }

    public void RecordApplied(Origin origin)
    {
        ref var row = ref _lastAppliedByMember[origin.Member.Value];
        var next = new LastAppliedCommandRow(origin.Member, origin.Incarnation, origin.CommandNumber);
        if (row is null)
        {
            row = new(tracker, next);
        }
        else
        {
            row.Update(next);
        }
    }

    /// <summary>Removes the rows of all members.</summary>
    public void Clear()
    {
        Array.ForEach(_lastAppliedByMember, static row => row?.Delete());
        Array.Clear(_lastAppliedByMember);
    }

    public LastAppliedCommandRow[] CaptureSnapshot() =>
        [.. _lastAppliedByMember.Where(static stored => stored is not null).Select(static stored => stored!.Row)];

    /// <summary>Loads a row from a snapshot. Returns false if the rows are not sorted by member.</summary>
    public bool TryLoadSnapshotRecord(in LastAppliedCommandRow row)
    {
        if (Array.FindLastIndex(_lastAppliedByMember, static stored => stored is not null) >= row.Member.Value)
        {
            return false;
        }

        RecordApplied(new Origin(row.Member, row.Incarnation, row.CommandNumber));
        return true;
    }
}

/// <summary>
/// Identifies the last applied command of one member. A member numbers its commands from 1 after each restart, so the
/// row also holds the member's restart counter, called the incarnation.
/// </summary>
internal readonly record struct LastAppliedCommandRow(MemberId Member, ulong Incarnation, ulong CommandNumber)
    : IStateRecord
{
    public Charge Charge => Charge.None;

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)CoreRecordKind.LastAppliedCommand);
        writer.WriteUInt32((uint)Member.Value);
        writer.WriteUInt64(Incarnation);
        writer.WriteUInt64(CommandNumber);
    }

    public static LastAppliedCommandRow Read(ref ByteReader reader)
    {
        var row = new LastAppliedCommandRow(
            new MemberId((int)reader.ReadUInt32()),
            reader.ReadUInt64(),
            reader.ReadUInt64()
        );
        if (!new Origin(row.Member, row.Incarnation, row.CommandNumber).IsValid)
        {
            reader.MarkFailed();
        }

        return row;
    }
}
