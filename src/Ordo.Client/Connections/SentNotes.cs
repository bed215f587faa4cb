using System.Net;

namespace Ordo.Client.Connections;

/// <summary>
/// Notes what gRPC does not tell: whether a connection took a call's request, so that a member may have seen it.
/// </summary>
internal sealed class SentNotes(HttpMessageHandler connections) : DelegatingHandler(connections)
{
    private static readonly AsyncLocal<Note?> Current = new();

    /// <summary>Begins the note of the call that is made next in this method.</summary>
    public static Note Begin() => Current.Value = new Note();

    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        if (Current.Value is { } note && request.Content is { } content)
        {
            request.Content = new NotedContent(content, note);
        }

        return base.SendAsync(request, cancellationToken);
    }

    internal sealed class Note
    {
        private const int Sent = 1;
        private const int Ended = 2;

        private int _state;

        /// <summary>Ends the call, and says whether its request was taken; from here on it is not.</summary>
        public bool End() => Interlocked.CompareExchange(ref _state, Ended, comparand: 0) == Sent;

        /// <summary>Notes that a connection takes the request; false when the call has ended before.</summary>
        public bool TrySend() => Interlocked.CompareExchange(ref _state, Sent, comparand: 0) != Ended;
    }

    private sealed class NotedContent : HttpContent
    {
        private readonly HttpContent _content;
        private readonly Note _note;

        public NotedContent(HttpContent content, Note note)
        {
            (_content, _note) = (content, note);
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
            _note.TrySend()
                ? _content.CopyToAsync(stream, context, cancellationToken)
                : Task.FromException(new OperationCanceledException("The call has ended."));

        protected override bool TryComputeLength(out long length)
        {
            length = -1;
            return false;
        }
    }
}
