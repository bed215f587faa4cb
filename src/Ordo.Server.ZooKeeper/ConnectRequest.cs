namespace Ordo.Server.ZooKeeper;

/// <summary>The first packet of a connection.</summary>
/// <param name="SeenZxid">The highest zxid that the client has seen.</param>
/// <param name="TimeoutMs">The session timeout, already limited to the allowed range.</param>
/// <param name="SessionId">The session to resume, or 0 for a new one.</param>
/// <param name="HasReadOnlyFlag">Whether the packet ends with a flag that old clients neither send nor expect.</param>
internal sealed record ConnectRequest(
    long SeenZxid,
    int TimeoutMs,
    ulong SessionId,
    byte[] Password,
    bool HasReadOnlyFlag
)
{
    public const int PasswordBytes = 16;

    // These are the limits of ZooKeeper with its usual tick time of 2 seconds.
    public const int MinTimeoutMs = 4000;
    public const int MaxTimeoutMs = 40_000;

    private const int ProtocolVersion = 0;

    public static ConnectRequest Read(JuteReader reader)
    {
        reader.ReadInt32(); // ZooKeeper ignores the protocol version too.
        return new ConnectRequest(
            SeenZxid: reader.ReadInt64(),
            TimeoutMs: Math.Clamp(reader.ReadInt32(), MinTimeoutMs, MaxTimeoutMs),
            SessionId: (ulong)reader.ReadInt64(),
            Password: reader.ReadBuffer() ?? [],
            HasReadOnlyFlag: !reader.Remaining.IsEmpty
        );
    }

    /// <param name="session">The session, or null to report that it has expired.</param>
    public JuteWriter CreateReply(ZooKeeperSession? session)
    {
        var reply = new JuteWriter();
        reply.WriteInt32(ProtocolVersion);
        reply.WriteInt32(session is null ? 0 : TimeoutMs);
        reply.WriteInt64((long)(session?.Id ?? 0));
        reply.WriteBuffer(session?.Password ?? new byte[PasswordBytes]);
        if (HasReadOnlyFlag)
        {
            reply.WriteBool(false);
        }

        return reply;
    }
}
