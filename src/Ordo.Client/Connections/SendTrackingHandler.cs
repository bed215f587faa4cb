using System.Net;

namespace Ordo.Client.Connections;

/// <summary>
/// Tracks whether a request was written to the connection, which gRPC does not report. A request that was never written
/// had no effect, so it is safe to retry.
/// </summary>
internal sealed class SendTrackingHandler(HttpMessageHandler innerHandler) : DelegatingHandler(innerHandler)
{
    private static readonly AsyncLocal<SendTracker?> CurrentTracker = new();

    /// <summary>
    /// Returns a tracker for the caller's next request. An <see cref="AsyncLocal{T}"/> passes the tracker to this
    /// handler.
    /// </summary>
    public static SendTracker BeginTracking(TimeProvider clock) => CurrentTracker.Value = new SendTracker(clock);

    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        if (CurrentTracker.Value is { } tracker && request.Content is { } content)
        {
            request.Content = new TrackedContent(content, tracker);
        }

        return base.SendAsync(request, cancellationToken);
    }

    internal sealed class SendTracker(TimeProvider clock)
    {
        private const int SentState = 1;
        private const int CompletedState = 2;

        private readonly long _createdAt = clock.GetTimestamp();
        private int _state;

        /// <summary>How long a sent request had to wait, usually for a free stream of the connection.</summary>
        public TimeSpan QueueTime { get; private set; }

        /// <summary>Returns whether the request was sent, and prevents it from being sent later.</summary>
        public bool Complete() => Interlocked.CompareExchange(ref _state, CompletedState, comparand: 0) == SentState;

        /// <summary>Marks the request as sent. Returns false if the call has ended and must not be sent.</summary>
        public bool TryMarkSent()
        {
            QueueTime = clock.GetElapsedTime(_createdAt);
            return Interlocked.CompareExchange(ref _state, SentState, comparand: 0) != CompletedState;
        }
    }

    private sealed class TrackedContent : HttpContent
    {
        private readonly HttpContent _content;
        private readonly SendTracker _tracker;

        public TrackedContent(HttpContent content, SendTracker tracker)
        {
            (_content, _tracker) = (content, tracker);
            foreach (var (name, values) in content.Headers)
            {
                Headers.TryAddWithoutValidation(name, values);
            }
        }

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override Task SerializeToStreamAsync(
            Stream stream,
            TransportContext? context,
            CancellationToken cancellationToken
        ) =>
            _tracker.TryMarkSent()
                ? _content.CopyToAsync(stream, context, cancellationToken)
                : Task.FromException(new OperationCanceledException("The call has ended."));

        protected override bool TryComputeLength(out long length)
        {
            length = -1;
            return false;
        }
    }
}
