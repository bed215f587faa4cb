using System.Net;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Sending;
using Ordo.Transfer.Sending.Fast;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>A sender on a port of its own. What it tells of its progress can be waited for.</summary>
internal sealed class FastSenderHarness : ISenderReporter, IDisposable
{
    private readonly CancellationTokenSource _cancellation = new();
    private readonly UdpPort _udpPort = UdpPort.Open(new IPEndPoint(IPAddress.Loopback, 0));
    private readonly FastSendLoop _sendLoop;
    private readonly bool _stopAtThreshold;
    private readonly TaskCompletionSource _thresholdReached = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public FastSenderHarness(
        IPEndPoint to,
        IReadOnlyList<SendItem> items,
        TransferKey? key = null,
        TimeSpan? idleTimeout = null,
        long progressThresholdBytes = 1,
        bool stopAtThreshold = false
    )
    {
        (ProgressThresholdBytes, _stopAtThreshold) = (progressThresholdBytes, stopAtThreshold);
        var options = new FastSendOptions(to.ToString())
        {
            EncryptionKey = key,
            IdleTimeout = idleTimeout ?? FastSendOptions.DefaultIdleTimeout,
        };
        _sendLoop = new FastSendLoop(_udpPort, to.ToPeer(), items, options, this);
    }

    /// <summary>After how many acknowledged bytes it counts as under way.</summary>
    public long ProgressThresholdBytes { get; }

    /// <summary>Ends when it is.</summary>
    public Task ProgressThresholdReached => _thresholdReached.Task;

    public SendResults Results => _sendLoop.Results;

    public FastSendStatistics Statistics => _sendLoop.Statistics;

    public static SendResults Run(IPEndPoint to, params SendItem[] items)
    {
        using var sender = new FastSenderHarness(to, items);
        sender.Run();
        return sender.Results;
    }

    public void Run() => _sendLoop.Run(_cancellation.Token);

    public Task RunAsync() =>
        Task.Factory.StartNew(Run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public void Stop() => _cancellation.Cancel();

    public void WriteStopAndWaitStatusLine(string line) { }

    public void ReportProgress(string name, long ackedBytes, long size)
    {
        if (ackedBytes >= ProgressThresholdBytes)
        {
            _thresholdReached.TrySetResult();
            if (_stopAtThreshold)
            {
                _cancellation.Cancel();
            }
        }
    }

    public void Dispose()
    {
        _cancellation.Dispose();
        _udpPort.Dispose();
    }
}
