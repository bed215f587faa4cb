using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Where the state stands: the position and time of the last command applied, and the chain over all results so far.
/// </summary>
internal readonly record struct ClockRow(ulong Position, long TimeMs, ulong Chain) : IRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.Byte((byte)RecordKind.Clock);
        writer.UInt64(Position);
        writer.UInt64((ulong)TimeMs);
        writer.UInt64(Chain);
    }

    public static ClockRow Read(ref ByteReader reader)
    {
        var row = new ClockRow(reader.UInt64(), (long)reader.UInt64(), reader.UInt64());
        if (row.TimeMs is < 0 or > CommandCodec.MaxTimeMs)
        {
            reader.Fail();
        }

        return row;
    }
}

/// <summary>The context in which a command is executed.</summary>
/// <param name="Position">The command's position among all applied commands.</param>
/// <param name="TimeMs">The cluster time, in Unix milliseconds.</param>
/// <param name="User">The command's user. It is null for the system, and in a cluster without users.</param>
internal readonly record struct Moment(ulong Position, long TimeMs, AccessUser? User = null)
{
    /// <summary>The owner of the records that the command creates, or 0 if they have none.</summary>
    public ulong Owner => User?.Id ?? 0;

    /// <summary>Returns whether the command may create or reconfigure the sequence or topic with this name.</summary>
    public bool IsAdminOf(string name) => User is null || User.May(Right.Admin, name);
}
