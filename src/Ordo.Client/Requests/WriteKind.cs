using Google.Protobuf;
using Google.Protobuf.Reflection;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>How a write travels, and what a second copy would do. That decides whether it may be sent again.</summary>
internal enum WriteKind
{
    /// <summary>It travels on the stream. The cluster recognizes a copy by its number in the client session.</summary>
    Streamed,

    /// <summary>It is a unary call that has a number in the client session.</summary>
    SessionCall,

    /// <summary>A copy is harmless, even if it arrives after later requests.</summary>
    Idempotent,

    /// <summary>
    /// It creates a session or a lease, which expires if it is not used. A caller that gets an error can therefore act
    /// as if nothing had happened.
    /// </summary>
    Expiring,

    /// <summary>A copy would take effect again, so the write is resent only if it certainly had no effect.</summary>
    Unrepeatable,
}

internal static class WriteKinds
{
    /// <remarks>
    /// Creating or configuring something is not idempotent. After a retry has reported success, the delayed first
    /// attempt could overwrite a later change, or recreate a purged sequence and so repeat its IDs.
    /// </remarks>
    public static WriteKind Classify(IMessage payload, bool useSessions) =>
        payload switch
        {
            NextRequest or PublishRequest or AcquireLockRequest or ReleaseLockRequest when useSessions =>
                WriteKind.Streamed,
            NextRequest { HasIdempotencyKey: true } or PublishRequest { HasIdempotencyKey: true } =>
                WriteKind.Idempotent,
            AcquireLockRequest or DeleteLeaseRequest or AcknowledgeRequest or DeadLetterRequest => WriteKind.Idempotent,
            CreateSessionRequest or CreateLeaseRequest => WriteKind.Expiring,
            _ when useSessions && FindSessionField(payload) is not null => WriteKind.SessionCall,
            _ => WriteKind.Unrepeatable,
        };

    /// <summary>
    /// Returns the field for the <see cref="SessionRequest"/>, or null if the rpc supports no session.
    /// </summary>
    public static FieldDescriptor? FindSessionField(IMessage payload) => payload.Descriptor.FindFieldByName("session");
}
