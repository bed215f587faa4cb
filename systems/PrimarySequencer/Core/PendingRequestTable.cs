using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.PrimarySequencer.Core;

/// <summary>The client requests that wait at one server for their IDs, oldest first.</summary>
/// <remarks>
/// Each request has a request ID, which matches the issued ID to the right client. Request IDs count up from a random
/// number that is chosen at every start. A late message from before a restart therefore matches no current request.
/// </remarks>
internal sealed class PendingRequestTable(IdServerNodeSettings settings)
{
    public const int MaxRequests = 10_000;

    private static readonly TimeSpan MinRequestTimeout = TimeSpan.FromSeconds(10);

    private readonly SortedDictionary<long, PendingRequest> _requests = [];
    private readonly TimeSpan _requestTimeout = MinRequestTimeout + (2 * settings.FailureTimeout);
    private long _lastRequestId = settings.Incarnation;

    public IEnumerable<PendingRequest> All => _requests.Values;

    /// <summary>Adds a request. If too many are waiting, it rejects the request and returns null.</summary>
    public PendingRequest? AddOrReject(Address client, Instant now, Effects<Message> effects)
    {
        effects.Print($"Server {settings.ServerNumber} received get_id() request");
        if (_requests.Count == MaxRequests)
        {
            effects.Send(
                client,
                new UnavailableResponse($"{MaxRequests} requests are already waiting. Try again later.")
            );
            return null;
        }

        var request = new PendingRequest(++_lastRequestId, client, now + _requestTimeout);
        _requests.Add(request.Id, request);
        return request;
    }

    /// <summary>Responds to a request, unless it has been answered or has expired.</summary>
    public void Respond(long requestId, Message response, Effects<Message> effects)
    {
        if (_requests.Remove(requestId, out var request))
        {
            effects.Send(request.Client, response);
        }
    }

    /// <summary>Fails the requests that have waited too long.</summary>
    /// <param name="hint">Advice for the user, which is appended to the error message.</param>
    public void FailExpired(Instant now, string hint, Effects<Message> effects)
    {
        foreach (var request in All.TakeWhile(request => request.ExpiresAt <= now).ToList())
        {
            var reason =
                $"Server {settings.ServerNumber} could not obtain an ID for this request within "
                + $"{_requestTimeout.TotalSeconds} seconds. {hint}";
            Respond(request.Id, new UnavailableResponse(reason), effects);
        }
    }

    internal sealed record PendingRequest(long Id, Address Client, Instant ExpiresAt)
    {
        /// <summary>
        /// When the request was last forwarded to the primary or multicast, or null if it still has to be sent.
        /// </summary>
        public Instant? ForwardedOrMulticastAt { get; set; }
    }
}
