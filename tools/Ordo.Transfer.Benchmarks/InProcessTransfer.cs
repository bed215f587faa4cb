using System.Net;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Receiving;
using Ordo.Transfer.Receiving.Fast;
using Ordo.Transfer.Sending;
using Ordo.Transfer.Sending.Fast;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Benchmarks;

/// <summary>Runs Ordo's sender and receiver in this process, connected over loopback.</summary>
internal sealed class InProcessTransfer : ITransferUnderTest
{
    private readonly string _receiveDirectory;
    private readonly bool _isStopAndWait;
    private readonly PreSharedKey? _encryptionKey;
    private readonly int? _fixedDatagramSize;
    private readonly UdpSocket _receiverUdpPort;
    private readonly FileReceiver _receiver;
    private readonly Thread _receiverThread;

    /// <summary>Starts the receiver.</summary>
    /// <param name="directory">The directory for received files.</param>
    /// <param name="isStopAndWait">Whether to measure the stop-and-wait protocol instead of fast mode.</param>
    /// <param name="key">The encryption key for fast mode, if any.</param>
    /// <param name="datagramSize">A fixed datagram size, or null to discover the size.</param>
    public InProcessTransfer(
        string directory,
        bool isStopAndWait = false,
        PreSharedKey? key = null,
        int? datagramSize = null
    )
    {
        (_receiveDirectory, _isStopAndWait, _encryptionKey, _fixedDatagramSize) = (
            directory,
            isStopAndWait,
            key,
            datagramSize
        );
        _receiverUdpPort = UdpSocket.Open(new IPEndPoint(IPAddress.Loopback, 0));
        var inbox = Inbox.OpenAndRemoveStaleFiles(new InboxOptions(directory) { Overwrite = true });
        var fast = new FastReceiver(
            _receiverUdpPort,
            inbox,
            new SilentReporter(),
            new FastReceiverOptions { EncryptionKey = key }
        );
        _receiver = new FileReceiver(
            _receiverUdpPort,
            inbox,
            new SilentReporter(),
            new StopAndWaitReceiverOptions { SupportsFastMode = true },
            fast
        );
        _receiverThread = new Thread(_receiver.Run);
        _receiverThread.Start();
    }

    /// <inheritdoc/>
    public IPEndPoint ServerEndPoint => _receiverUdpPort.LocalEndPoint;

    /// <inheritdoc/>
    public TransferMeasurement MeasureFileTransfer(
        string file,
        IPEndPoint to,
        TimeSpan timeLimit,
        CancellationToken stop
    )
    {
        using var port = UdpSocket.Open(new IPEndPoint(IPAddress.Loopback, 0));
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeoutSource.CancelAfter(timeLimit);
        using var wakeRegistration = timeoutSource.Token.Register(port.InterruptWait);
        var reporter = new SilentReporter();
        var startedAt = MonotonicClock.Now;
        var isDone = TrySendFile(port, file, to, reporter, timeoutSource.Token);
        var seconds = (MonotonicClock.Now - startedAt).TotalSeconds;
        var receivedPath = Path.Combine(_receiveDirectory, Path.GetFileName(file));
        return isDone
            ? new TransferMeasurement(
                new FileInfo(file).Length,
                seconds,
                FileComparer.HaveSameContent(file, receivedPath)
            )
            : new TransferMeasurement(reporter.AckedBytes, seconds, IsFileCompleteAndIntact: false);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _receiver.Stop();
        _receiverThread.Join();
        _receiver.Dispose();
        _receiverUdpPort.Dispose();
    }

    private bool TrySendFile(
        UdpSocket port,
        string file,
        IPEndPoint to,
        SilentReporter reporter,
        CancellationToken stop
    )
    {
        try
        {
            if (_isStopAndWait)
            {
                using var source = SourceFile.Open(file);
                return new StopAndWaitSendLoop(port, to.ToPeerEndPoint(), reporter).Run(
                        source,
                        Path.GetFileName(file),
                        supportsFastMode: false,
                        stop
                    ) == StopAndWaitSenderAction.Done;
            }

            var options = new FastSendOptions(to.ToString()) { EncryptionKey = _encryptionKey };
            if (_fixedDatagramSize is { } size)
            {
                options = options with { CandidateDatagramSizes = [size] };
            }

            var loop = new FastSendLoop(
                port,
                to.ToPeerEndPoint(),
                [new SendItem(file, Path.GetFileName(file))],
                options,
                reporter
            );
            loop.Run(stop);
            return loop.Results.GetStoredName(0) is not null;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }
}
