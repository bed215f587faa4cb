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

/// <summary>Runs a file worker without a network. Tests write records and read the replies.</summary>
internal sealed class IncomingFileWorkerHarness : IReceiverReporter, IDisposable
{
    /// <summary>The timeout is generous because the test machine may be busy.</summary>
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

    public Action FileStoredCallback { get; init; } = () => { };

    public bool IsWorkerFaulted => _worker.IsFaulted;

    public static byte[] ComputeDigest(byte[] content) => SHA256.HashData(content);

    public FileReply ReadReply() =>
        _repliesFromWorker.TryTake(
            out var reply,
            (int)WaitTimeout.TotalMilliseconds,
            TestContext.Current.CancellationToken
        )
            ? reply
            : throw new TimeoutException("The worker did not reply in time.");

    /// <summary>
    /// Writes the begin, content and end records of a file. The test must first announce the file with an offer record.
    /// </summary>
    public void WriteFileContentRecords(int fileIndex, byte[] content)
    {
        RecordWriter.Write(new BeginFileRecord(fileIndex, StartOffset: 0));
        RecordWriter.WriteContent(content);
        RecordWriter.WriteEndFile(ComputeDigest(content));
    }

    public void WaitForWorkerExit() => Assert.True(_workerThread.Join(WaitTimeout), "The worker did not exit.");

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
