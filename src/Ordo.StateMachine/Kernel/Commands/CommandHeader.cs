using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The fields that precede every command in the log. A session recognizes a retry by its nonce and a hash of the
/// command. That hash excludes these fields, because they can differ between attempts.
/// </summary>
/// <param name="ClusterTimeMs">The cluster time, in Unix milliseconds, or 0 if the leader did not advance it.</param>
/// <param name="WallClockMs">The wall clock of the member that received the request, in Unix milliseconds.</param>
internal readonly record struct CommandHeader(
    Origin Origin,
    long ClusterTimeMs,
    SessionRequestId? SessionRequestId,
    long WallClockMs,
    Principal Principal,
    CommandFence? Fence = null
)
{
    private const byte HasSessionRequestIdFlag = 1;
    private const int PrincipalKindShift = 1;
    private const byte HasFenceFlag = 16;

    /// <summary>Returns a message that describes the first invalid field, or null if all are valid.</summary>
    public string? Validate()
    {
        if (!Origin.IsValid)
        {
            return "The command's origin is invalid. Its member ID, incarnation and command number must each be at "
                + "least 1. The incarnation identifies one start of the member's process.";
        }

        return
            ClusterTimeMs is < 0 or > CommandCodec.MaxUnixTimeMs || WallClockMs is < 0 or > CommandCodec.MaxUnixTimeMs
            ? "The timestamps of a command must be between 0 and 253402300799999 Unix milliseconds (the "
                + "end of the year 9999)."
            : SessionRequestId?.Validate() ?? Fence?.Validate();
    }

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)Origin.Member.Value);
        writer.WriteVarUInt64(Origin.Incarnation);
        writer.WriteVarUInt64(Origin.CommandNumber);
        writer.WriteVarUInt64((ulong)ClusterTimeMs);
        writer.WriteVarUInt64((ulong)WallClockMs);
        var sessionFlag = SessionRequestId.HasValue ? HasSessionRequestIdFlag : 0;
        var fenceFlag = Fence is null ? 0 : HasFenceFlag;
        writer.WriteByte((byte)(sessionFlag | fenceFlag | ((int)Principal.Kind << PrincipalKindShift)));
        SessionRequestId?.WriteTo(writer);
        Principal.WriteFields(writer);
        Fence?.WriteTo(writer);
    }

    public static CommandHeader Read(ref ByteReader reader)
    {
        var origin = new Origin(
            new MemberId(reader.ReadBoundedVarInt32(MemberId.MaxValue)),
            reader.ReadVarUInt64(),
            reader.ReadVarUInt64()
        );
        var clusterTimeMs = (long)reader.ReadVarUInt64();
        var wallClockMs = (long)reader.ReadVarUInt64();
        var flags = reader.ReadByte();
        SessionRequestId? session =
            (flags & HasSessionRequestIdFlag) != 0 ? StateMachine.SessionRequestId.Read(ref reader) : null;
        var principal = Principal.Read((PrincipalKind)((flags & ~HasFenceFlag) >> PrincipalKindShift), ref reader);
        var fence = (flags & HasFenceFlag) != 0 ? CommandFence.Read(ref reader) : null;
        var header = new CommandHeader(origin, clusterTimeMs, session, wallClockMs, principal, fence);
        if (header.Validate() is not null || !principal.IsValid)
        {
            reader.MarkFailed();
        }

        return header;
    }
}
