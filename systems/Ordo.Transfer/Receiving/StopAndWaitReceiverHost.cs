using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Names;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving;

/// <summary>
/// Does what the machine of the classic protocol wants, on the port, in the directory and on the console.
/// </summary>
/// <remarks>It belongs to the loop, as the machine does.</remarks>
internal sealed class StopAndWaitReceiverHost : IStopAndWaitReceiverEffects, IDisposable
{
    /// <summary>Strangers are told about at most this often: any number of datagrams may come from them.</summary>
    private static readonly TimeSpan MinWarningInterval = TimeSpan.FromSeconds(1);

    /// <summary>An empty file needs one datagram: faster than this they are no files of clients.</summary>
    private static readonly TimeSpan MinEmptyFileInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>So much room is set aside at a time.</summary>
    private const long DiskReservationIncrement = 1 << 20;

    private readonly UdpSocket _udpSocket;
    private readonly Inbox _inbox;
    private readonly BackgroundFileWriter _fileWriter;
    private readonly IReceiverReporter _reporter;
    private readonly bool _supportsFastMode;
    private readonly Dictionary<long, AcceptedFile> _acceptedFilesBySessionId = [];
    private readonly RejectionReportDeduplicator _rejectionReportDeduplicator = new();
    private Instant _nextWarningAllowedAt = Instant.DistantPast;
    private Instant _nextEmptyFileAllowedAt = Instant.DistantPast;

    public StopAndWaitReceiverHost(
        UdpSocket port,
        Inbox inbox,
        IReceiverReporter reporter,
        StopAndWaitReceiverOptions options
    )
    {
        (_udpSocket, _inbox, _reporter, _supportsFastMode) = (port, inbox, reporter, options.SupportsFastMode);
        _fileWriter = new BackgroundFileWriter(inbox, port.InterruptWait);
        StateMachine = new StopAndWaitReceiver(options, this);
    }

    public StopAndWaitReceiver StateMachine { get; }

    public void ProcessWriteResults(Instant now)
    {
        while (_fileWriter.TryDequeueResult(out var result))
        {
            if (!_acceptedFilesBySessionId.Remove(result.SessionId, out var file))
            {
                continue; // Given up meanwhile.
            }

            _inbox.ReleaseDiskReservation(file.ReservedDiskBytes);
            if (result.StoredName is { } name)
            {
                _reporter.OnFileStored(file.Peer, file.Name, name, file.Size, isFastMode: false);
                StateMachine.OnFileStored(now, result.SessionId);
            }
            else
            {
                _reporter.OnFileFailed(
                    FileFailureKind.WriteFailed,
                    file.Peer,
                    file.Name,
                    file.Size,
                    result.Error!.TrimEnd('.')
                );
                StateMachine.OnStoreFailed(result.SessionId);
            }
        }
    }

    /// <summary>
    /// Has leftovers of broken transfers in both modes removed, by the thread that writes files, since it takes a
    /// while.
    /// </summary>
    public void QueueStalePartialFileCleanup() => _fileWriter.QueueStalePartialFileCleanup();

    public void SendDatagram(PeerEndPoint to, ReadOnlySpan<byte> datagram) =>
        datagram.CopyTo(_udpSocket.ReserveOutgoingDatagram(datagram.Length, to));

    public bool TryBeginFile(long sessionId, PeerEndPoint from, StopAndWaitStartMessage start)
    {
        if (
            !FileNameValidator.TryExtractValidFileName(
                start.FileName,
                out var name,
                out var error,
                _inbox.AllowHiddenFiles
            ) || !_inbox.TryReserveDiskSpace(start.FileSize, out error)
        )
        {
            // A sender that goes on in the fast mode hears it there, and so does whoever reads these lines.
            if (
                (!start.SupportsFastMode || !_supportsFastMode)
                && _rejectionReportDeduplicator.TryAdd(MonotonicClock.Now, from, start)
            )
            {
                _reporter.OnFileFailed(FileFailureKind.Rejected, from, start.FileName, start.FileSize, error);
            }

            return false;
        }

        // There is room now; it is set aside as bytes come, since a start costs nothing, and anybody can forge it.
        _inbox.ReleaseDiskReservation(start.FileSize);
        if (
            (start.FileSize == 0 && MonotonicClock.Now < _nextEmptyFileAllowedAt)
            || !_fileWriter.TryBeginFile(sessionId, name)
        )
        {
            return false; // The client repeats its start.
        }

        _nextEmptyFileAllowedAt =
            start.FileSize == 0 ? MonotonicClock.Now + MinEmptyFileInterval : _nextEmptyFileAllowedAt;
        _acceptedFilesBySessionId.Add(sessionId, new AcceptedFile(from, name, start.FileSize));
        return true;
    }

    public bool TryWriteFileData(long sessionId, ReadOnlySpan<byte> bytes)
    {
        var file = _acceptedFilesBySessionId[sessionId];
        if (file.ReservedDiskBytes < bytes.Length)
        {
            var additionalBytes =
                Math.Min(DiskReservationIncrement, file.Size - file.WrittenBytes) - file.ReservedDiskBytes;
            if (!_inbox.TryReserveDiskSpace(additionalBytes, out var error))
            {
                WarnThrottled($"'{file.Name}' from {FormatPeer(file.Peer)} stands still: {error}.");
                return false;
            }

            file.ReservedDiskBytes += additionalBytes;
        }

        if (!_fileWriter.TryEnqueueWrite(sessionId, bytes))
        {
            return false;
        }

        file.ReservedDiskBytes -= bytes.Length;
        file.WrittenBytes += bytes.Length;
        _inbox.ReleaseDiskReservation(bytes.Length);
        return true;
    }

    public void FinishFile(long sessionId) =>
        _fileWriter.FinishFile(sessionId, _acceptedFilesBySessionId[sessionId].Name);

    public void DiscardFile(long sessionId)
    {
        if (_acceptedFilesBySessionId.Remove(sessionId, out var file))
        {
            _inbox.ReleaseDiskReservation(file.ReservedDiskBytes);
            _fileWriter.DiscardFile(sessionId);
        }
    }

    public void ReportSessionEvent(
        StopAndWaitSessionEvent sessionEvent,
        PeerEndPoint from,
        StopAndWaitStartMessage start,
        long received
    ) => _reporter.OnStopAndWaitSessionEvent(sessionEvent, from, start, received);

    public void ReportSessionLimitReached(PeerEndPoint from) =>
        WarnThrottled(
            $"{FormatPeer(from)} begins a file while as many are taken as --max-sessions allows; it is not answered."
        );

    public void ReportUnknownPeer(PeerEndPoint from) =>
        WarnThrottled($"data came from {FormatPeer(from)}, who has begun no file; it is ignored.");

    public void Dispose() => _fileWriter.Dispose();

    private void WarnThrottled(string line)
    {
        var now = MonotonicClock.Now;
        if (now >= _nextWarningAllowedAt)
        {
            _nextWarningAllowedAt = now + MinWarningInterval;
            _reporter.Warn(line);
        }
    }

    private static string FormatPeer(PeerEndPoint peer) => $"{peer.FormatAddress()}:{peer.Port}";

    /// <summary>A file that was taken on.</summary>
    private sealed record AcceptedFile(PeerEndPoint Peer, string Name, long Size)
    {
        /// <summary>How many bytes of the disk are still set aside for it.</summary>
        public long ReservedDiskBytes { get; set; }

        public long WrittenBytes { get; set; }
    }
}
