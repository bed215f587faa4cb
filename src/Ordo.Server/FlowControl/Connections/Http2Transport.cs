using System.Buffers;
using System.IO.Pipelines;

namespace Ordo.Server.FlowControl;

/// <summary>Shows the frames of a connection to its meter, and hands the input to Kestrel in small portions.</summary>
internal sealed class Http2Transport(IDuplexPipe inner, LimitedConnection connection, Http2StreamMeter meter)
    : IDuplexPipe
{
    public PipeReader Input { get; } = new Reader(inner.Input, connection, meter);

    public PipeWriter Output { get; } = new Writer(inner.Output, meter);

    /// <remarks>Kestrel copies the input to a pipe of its own, so a portion may end in the middle of a frame.</remarks>
    private sealed class Reader(PipeReader inner, LimitedConnection connection, Http2StreamMeter meter)
        : PacedReader(inner, connection)
    {
        private const int PrefaceBytes = 24;

        /// <summary>The estimate for a frame that can start a request, abort one, or need a reply.</summary>
        private static readonly TimeSpan FrameCost = TimeSpan.FromMicroseconds(100);
        private static readonly TimeSpan DataCost = TimeSpan.FromMicroseconds(10);
        private static readonly TimeSpan MaxPortionCost = 16 * FrameCost;

        private readonly Http2FrameScanner _scanner = new(PrefaceBytes);
        private ReadOnlySequence<byte> _portion;

        /// <summary>The bytes that have been scanned, but that Kestrel has not consumed yet.</summary>
        private long _scannedBytes;

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
        {
            _scannedBytes = _portion.Slice(consumed).Length;
            base.AdvanceTo(consumed, examined);
        }

        protected override ReadResult Deliver(ReadResult read)
        {
            var cost = TimeSpan.Zero;
            var bytes = _scannedBytes == 0 ? new SequenceReader<byte>(read.Buffer).UnreadSpan : [];
            var length = bytes.Length;
            while (cost < MaxPortionCost && _scanner.Scan(ref bytes) is { } frame)
            {
                cost += frame.Type is Http2Frame.Data or Http2Frame.WindowUpdate ? DataCost : FrameCost;
                meter.OnClientFrame(frame);
            }

            Connection.AddInputCost(cost);
            _portion = read.Buffer.Slice(0, _scannedBytes + length - bytes.Length);
            return new ReadResult(_portion, read.IsCanceled, read.IsCompleted && _portion.Length == read.Buffer.Length);
        }
    }

    private sealed class Writer(PipeWriter inner, Http2StreamMeter meter) : PipeWriter
    {
        private readonly Http2FrameScanner _scanner = new(prefaceBytes: 0);
        private Memory<byte> _unwritten;

        public override bool CanGetUnflushedBytes => inner.CanGetUnflushedBytes;

        public override long UnflushedBytes => inner.UnflushedBytes;

        public override Memory<byte> GetMemory(int sizeHint = 0) => _unwritten = inner.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

        public override void Advance(int bytes)
        {
            ReadOnlySpan<byte> written = _unwritten.Span[..bytes];
            while (_scanner.Scan(ref written) is { } frame)
            {
                meter.OnServerFrame(frame);
            }

            _unwritten = _unwritten[bytes..];
            inner.Advance(bytes);
        }

        public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            var flush = inner.FlushAsync(cancellationToken);
            meter.IsOutputBlocked = !flush.IsCompleted;
            var result = await flush.ConfigureAwait(false);
            meter.IsOutputBlocked = false;
            return result;
        }

        public override void CancelPendingFlush() => inner.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);

        public override ValueTask CompleteAsync(Exception? exception = null) => inner.CompleteAsync(exception);
    }
}
