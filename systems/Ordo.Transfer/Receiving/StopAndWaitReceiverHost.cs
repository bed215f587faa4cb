using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Names;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving;

/// <summary>Performs the network, disk and console I/O for a <see cref="StopAndWaitReceiver"/>.</summary>
/// <remarks>Only the event loop may use this class.</remarks>
internal sealed class StopAndWaitReceiverHost : IStopAndWaitReceiverEffects, IDisposable
{
    /// <summary>The minimum time between two warnings, so that unwanted datagrams cannot flood the output.</summary>
    private static readonly TimeSpan MinWarningInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The minimum time between two accepted empty files. A single start message creates an empty file. Without this
    /// limit, forged datagrams could quickly fill the directory.
    /// </summary>
    private static readonly TimeSpan MinEmptyFileInterval = TimeSpan.FromMilliseconds(100);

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
                continue; // The session discarded this file before the writer thread finished with it.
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
    /// Queues the deletion of stale partial files, including those of fast mode. The deletion runs on the writer
    /// thread, because scanning the directory is slow.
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
            // If both sides support fast mode, the sender will announce the file again in that mode. Skip the report
            // here, so that the user sees the rejection only once.
            if (
                (!start.SupportsFastMode || !_supportsFastMode)
                && _rejectionReportDeduplicator.TryAdd(MonotonicClock.Now, from, start)
            )
            {
                _reporter.OnFileFailed(FileFailureKind.Rejected, from, start.FileName, start.FileSize, error);
            }

            return false;
        }

        // Release the disk space that was reserved above, which only served to check that the file fits. If the
        // reservation were kept, forged start messages could reserve the whole disk. Space is reserved later, as data
        // arrives.
        _inbox.ReleaseDiskReservation(start.FileSize);
        if (
            (start.FileSize == 0 && MonotonicClock.Now < _nextEmptyFileAllowedAt)
            || !_fileWriter.TryBeginFile(sessionId, name)
        )
        {
            return false; // The client will retry.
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
                WarnThrottled($"Paused receiving '{file.Name}' from {FormatPeer(file.Peer)}: {error}.");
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
            $"Ignored a transfer request from {FormatPeer(from)}. The number of senders has reached the "
                + "--max-sessions limit."
        );

    public void ReportUnknownPeer(PeerEndPoint from) =>
        WarnThrottled(
            $"Ignored file data from {FormatPeer(from)} because that sender has no transfer in progress. "
                + "Its session may have timed out."
        );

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

    private sealed record AcceptedFile(PeerEndPoint Peer, string Name, long Size)
    {
        public long ReservedDiskBytes { get; set; }

        public long WrittenBytes { get; set; }
    }
}
