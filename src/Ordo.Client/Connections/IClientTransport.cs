using System.Net;
using Grpc.Core;

namespace Ordo.Client.Connections;

/// <summary>
/// Carries the calls of an <see cref="OrdoClient"/> to a remote member or to a member in the same process.
/// </summary>
/// <remarks>
/// A transport only delivers gRPC calls. Sessions, batching, retries, deadlines and exceptions are implemented above
/// it, so they are the same for every transport.
/// </remarks>
internal interface IClientTransport
{
    /// <summary>
    /// Whether the transport can connect to different members. If true, the client sends its cluster's ID,
    /// discovers the other members, and switches members when one stays unavailable. If false, as for an embedded
    /// member, every connection goes to the same member.
    /// </summary>
    bool SupportsFailover { get; }

    /// <summary>
    /// The reason why the transport has shut down permanently, or null while it is usable. After a shutdown, calls fail
    /// immediately.
    /// </summary>
    string? ShutdownReason { get; }

    /// <summary>
    /// Whether a test has switched the member off. New calls then fail immediately instead of at their timeout.
    /// Watches, long polls and calls that are under way keep trying.
    /// </summary>
    bool IsSwitchedOff => false;

    /// <summary>
    /// Creates a connection to a member without blocking. The transport may delay connecting until the first gRPC call.
    /// </summary>
    /// <param name="endPoint">One IP address of the host, or null to leave the choice to the transport.</param>
    /// <exception cref="MemberCallException">The member cannot be reached at the moment.</exception>
    ITransportConnection Connect(Uri address, IPEndPoint? endPoint = null);
}

/// <summary>One connection to one member. It never reconnects, and disposing of it aborts its calls.</summary>
internal interface ITransportConnection : IDisposable
{
    CallInvoker Invoker { get; }

    /// <summary>A number that grows whenever data arrives. Only a transport that supports failover needs it.</summary>
    long ReadCount => 0;

    /// <summary>How many concurrent calls the other end allows. It is known once a response has arrived.</summary>
    int MaxStreams => int.MaxValue;

    /// <summary>Returns a tracker that reports whether the caller's next unary request was actually sent.</summary>
    /// <returns>Null if the connection cannot tell, in which case the request counts as sent.</returns>
    SendTrackingHandler.SendTracker? TrackNextCall();
}
