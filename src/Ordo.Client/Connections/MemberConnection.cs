using System.Net;

namespace Ordo.Client.Connections;

/// <summary>A connection to a member. The lock of its <see cref="MemberConnectionManager"/> protects it.</summary>
internal sealed class MemberConnection(Uri address, MemberChannel channel)
{
    public Uri Address { get; } = address;

    public MemberChannel Channel { get; } = channel;

    /// <summary>What the address resolved to, or null for a member in this process.</summary>
    public IPEndPoint? EndPoint { get; init; }

    /// <summary>The ID of the member that answered when the connection was opened, or 0 in this process.</summary>
    public uint MemberId { get; init; }

    /// <summary>Whether a <see cref="LongCallRouter"/> has added this connection to a main one.</summary>
    public bool IsExtra { get; init; }

    /// <summary>Whether the member has completed a write on this connection.</summary>
    public bool HasWritten { get; set; }

    public FailureStreak ReadFailures { get; set; }

    /// <summary>Returns the connection for a long call. End it with <see cref="MemberChannel.EndLongCall"/>.</summary>
    public MemberConnection BeginLongCall()
    {
        if (Channel.LongCallRouter is { } router)
        {
            return router.BeginLongCall();
        }

        Channel.BeginLongCall();
        return this;
    }
}
