using System.Net;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Sending;
using Ordo.Transfer.Sending.Fast;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>Runs a sender on its own socket, and lets tests wait for its progress.</summary>
internal sealed class FastSenderHarness : ISenderReporter, IDisposable
{
    private readonly CancellationTokenSource _stopTokenSource = new();
    private readonly UdpSocket _udpSocket = UdpSocket.Open(new IPEndPoint(IPAddress.Loopback, 0));
    private readonly FastSendLoop _sendLoop;
    private readonly bool _stopsAtProgressThreshold;
    private readonly TaskCompletionSource _progressThresholdSignal = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    public FastSenderHarness(
        IPEndPoint to,
        IReadOnlyList<SendItem> items,
        PreSharedKey? key = null,
        TimeSpan? idleTimeout = null,
        long progressThresholdBytes = 1,
        bool stopAtThreshold = false
    )
    {
        (ProgressThresholdBytes, _stopsAtProgressThreshold) = (progressThresholdBytes, stopAtThreshold);
        var options = new FastSendOptions(to.ToString())
        {
            EncryptionKey = key,
            ReceiverSilenceTimeout = idleTimeout ?? FastSendOptions.DefaultReceiverSilenceTimeout,
        };
        _sendLoop = new FastSendLoop(_udpSocket, to.ToPeerEndPoint(), items, options, this);
    }

    public long ProgressThresholdBytes { get; }

    /// <summary>Completes when <see cref="ProgressThresholdBytes"/> bytes of a file are acknowledged.</summary>
    public Task ProgressThresholdReachedTask => _progressThresholdSignal.Task;

    public FileSendStatusTracker PerFileSendResults => _sendLoop.Results;

    public FastSendStatistics Statistics => _sendLoop.Statistics;

    public static FileSendStatusTracker Run(IPEndPoint to, params SendItem[] items)
    {
        using var sender = new FastSenderHarness(to, items);
        sender.Run();
        return sender.PerFileSendResults;
    }

    public void Run() => _sendLoop.Run(_stopTokenSource.Token);

    public Task RunAsync() =>
        Task.Factory.StartNew(Run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public void Stop() => _stopTokenSource.Cancel();

    public void WriteStopAndWaitStatusLine(string line) { }

    public void ReportProgress(string name, long ackedBytes, long size)
    {
        if (ackedBytes >= ProgressThresholdBytes)
        {
            _progressThresholdSignal.TrySetResult();
            if (_stopsAtProgressThreshold)
            {
                _stopTokenSource.Cancel();
            }
        }
    }

    public void Dispose()
    {
        _stopTokenSource.Dispose();
        _udpSocket.Dispose();
    }
}
