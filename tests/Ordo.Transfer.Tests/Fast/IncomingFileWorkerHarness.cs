using System.Collections.Concurrent;
using System.Security.Cryptography;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Records;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Receiving;
using Ordo.Transfer.Receiving.Fast;
using Ordo.Transfer.Sending.Fast;
using Ordo.Transfer.Storage;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>
/// The files of a session of one sender, with their thread, and no network before them: records go into the stream,
/// replies come out.
/// </summary>
internal sealed class IncomingFileWorkerHarness : IReceiverReporter, IDisposable
{
    /// <summary>How long anything may take: the machine does much else.</summary>
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(1);

    private readonly StreamRingBuffer _recordStreamBuffer = new(1 << 20);
    private readonly BlockingCollection<FileReply> _repliesFromWorker = [];
    private readonly IncomingFileWorker _worker;
    private readonly Thread _workerThread;

    public IncomingFileWorkerHarness(Inbox inbox, PartialFileLocks? locks = null)
    {
        _worker = new IncomingFileWorker(
            new PeerEndPoint(7, 7),
            _recordStreamBuffer,
            inbox,
            locks ?? new PartialFileLocks(),
            this,
            _repliesFromWorker.Add
        );
        RecordWriter = new RecordWriter(_recordStreamBuffer, () => { });
        _workerThread = new Thread(_worker.Run);
        _workerThread.Start();
    }

    public RecordWriter RecordWriter { get; }

    public ConcurrentQueue<string> ErrorLines { get; } = new();

    /// <summary>Is called when a file is stored.</summary>
    public Action FileStoredCallback { get; init; } = () => { };

    public bool IsWorkerFaulted => _worker.IsFaulted;

    public static byte[] ComputeDigest(byte[] content) => SHA256.HashData(content);

    /// <summary>The next thing that the receiver says.</summary>
    public FileReply ReadReply() =>
        _repliesFromWorker.TryTake(
            out var reply,
            (int)WaitTimeout.TotalMilliseconds,
            TestContext.Current.CancellationToken
        )
            ? reply
            : throw new TimeoutException("The receiver says nothing.");

    /// <summary>Sends a file after its offer.</summary>
    public void WriteFileContentRecords(int fileIndex, byte[] content)
    {
        RecordWriter.Write(new BeginFileRecord(fileIndex, StartOffset: 0));
        RecordWriter.WriteContent(content);
        RecordWriter.WriteEndFile(ComputeDigest(content));
    }

    /// <summary>Waits until it has ended by itself.</summary>
    public void WaitForWorkerExit() => Assert.True(_workerThread.Join(WaitTimeout), "It does not end.");

    public void OnReady() { }

    public void OnStopAndWaitSessionEvent(
        StopAndWaitSessionEvent sessionEvent,
        PeerEndPoint from,
        StopAndWaitStartMessage start,
        long received
    ) { }

    public void OnFileStored(PeerEndPoint from, string requestedName, string name, long size, bool isFastMode) =>
        FileStoredCallback();

    public void OnFileFailed(FileFailureKind kind, PeerEndPoint from, string requestedName, long size, string reason)
    {
        if (kind != FileFailureKind.Interrupted)
        {
            ErrorLines.Enqueue(kind.FormatMessage(from, requestedName, reason));
        }
    }

    public void Warn(string line) => ErrorLines.Enqueue(line);

    public void Dispose()
    {
        _recordStreamBuffer.Close();
        _workerThread.Join();
        _repliesFromWorker.Dispose();
    }
}
