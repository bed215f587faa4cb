using System.Net;

namespace Ordo.Client.Connections;

/// <summary>
/// Notes what gRPC does not tell: whether a connection took a call's request, so that a member may have seen it.
/// </summary>
internal sealed class SendTrackingHandler(HttpMessageHandler innerHandler) : DelegatingHandler(innerHandler)
{
    private static readonly AsyncLocal<SendTracker?> CurrentTracker = new();

    /// <summary>Begins the note of the call that is made next in this method.</summary>
    public static SendTracker BeginTracking() => CurrentTracker.Value = new SendTracker();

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

    internal sealed class SendTracker
    {
        private const int SentState = 1;
        private const int CompletedState = 2;

        private int _state;

        /// <summary>Ends the call, and says whether its request was taken; from here on it is not.</summary>
        public bool CompleteAndCheckIfSent() =>
            Interlocked.CompareExchange(ref _state, CompletedState, comparand: 0) == SentState;

        /// <summary>Notes that a connection takes the request; false when the call has ended before.</summary>
        public bool TryMarkSent() => Interlocked.CompareExchange(ref _state, SentState, comparand: 0) != CompletedState;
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
