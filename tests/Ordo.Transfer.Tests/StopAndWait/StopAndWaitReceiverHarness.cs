using System.Text;
using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;

namespace Ordo.Transfer.Tests.StopAndWait;

/// <summary>What a receiver of the classic protocol does, kept in memory, with a clock that the test moves.</summary>
internal sealed class StopAndWaitReceiverHarness : IStopAndWaitReceiverEffects
{
    private readonly Dictionary<long, (string Name, MemoryStream Bytes)> _openFiles = [];
    private readonly Queue<long> _sessionIdsAwaitingFileWrite = new();

    public StopAndWaitReceiverHarness(StopAndWaitReceiverOptions? options = null) =>
        Receiver = new StopAndWaitReceiver(options ?? new StopAndWaitReceiverOptions(), this);

    public StopAndWaitReceiver Receiver { get; }

    public Instant Now { get; private set; } = new(1_000_000);

    /// <summary>Answers that nobody has taken yet.</summary>
    public Queue<(PeerEndPoint To, byte[] Datagram)> SentDatagrams { get; } = new();

    /// <summary>Files that stand.</summary>
    public List<(string Name, byte[] Bytes)> StoredFiles { get; } = [];

    /// <summary>What was told, in order.</summary>
    public List<StopAndWaitSessionEvent> SessionEvents { get; } = [];

    /// <summary>Files that are neither finished nor dropped.</summary>
    public int OpenFileCount => _openFiles.Count;

    /// <summary>How many starts found no room.</summary>
    public int SessionLimitRejectionCount { get; private set; }

    public int UnknownPeerDatagramCount { get; private set; }

    /// <summary>Whether the disk answers at once.</summary>
    public bool AutoCompletesFileWrites { get; set; } = true;

    /// <summary>Whether the disk has room for more bytes in its queue.</summary>
    public bool HasWriteQueueCapacity { get; set; } = true;

    public Func<StopAndWaitStartMessage, bool> AcceptFilePredicate { get; set; } = _ => true;

    /// <summary>Hands a message to the machine.</summary>
    public void DeliverDatagram(PeerEndPoint from, string message) =>
        DeliverDatagram(from, Encoding.UTF8.GetBytes(message));

    public void DeliverDatagram(PeerEndPoint from, ReadOnlySpan<byte> datagram)
    {
        Receiver.HandleDatagram(Now, from, datagram);
        if (AutoCompletesFileWrites)
        {
            CompletePendingFileWrites();
        }
    }

    /// <summary>Lets time pass, with all that is due meanwhile.</summary>
    public void AdvanceTime(TimeSpan duration) => AdvanceTimeTo(Now + duration);

    public void AdvanceTimeTo(Instant end)
    {
        while (Receiver.NextTickAt <= end)
        {
            Now = Instant.Max(Now, Receiver.NextTickAt);
            Receiver.Tick(Now);
        }

        Now = end;
        Receiver.Tick(Now);
    }

    /// <summary>The disk has finished what it was to finish.</summary>
    public void CompletePendingFileWrites()
    {
        while (_sessionIdsAwaitingFileWrite.TryDequeue(out var sessionId))
        {
            if (_openFiles.Remove(sessionId, out var file))
            {
                StoredFiles.Add((file.Name, file.Bytes.ToArray()));
            }

            Receiver.OnFileStored(Now, sessionId);
        }
    }

    /// <summary>The disk fails with every file.</summary>
    public void FailOpenFiles()
    {
        foreach (var sessionId in _openFiles.Keys.ToList())
        {
            _openFiles.Remove(sessionId);
            Receiver.OnStoreFailed(sessionId);
        }
    }

    /// <summary>The answers since this was asked last, as text.</summary>
    public string[] DrainResponses()
    {
        var responses = SentDatagrams.Select(response => Encoding.UTF8.GetString(response.Datagram)).ToArray();
        SentDatagrams.Clear();
        return responses;
    }

    void IStopAndWaitReceiverEffects.SendDatagram(PeerEndPoint to, ReadOnlySpan<byte> datagram) =>
        SentDatagrams.Enqueue((to, datagram.ToArray()));

    bool IStopAndWaitReceiverEffects.TryBeginFile(long sessionId, PeerEndPoint from, StopAndWaitStartMessage start)
    {
        if (!AcceptFilePredicate(start))
        {
            return false;
        }

        _openFiles.Add(sessionId, (start.FileName, new MemoryStream()));
        return true;
    }

    bool IStopAndWaitReceiverEffects.TryWriteFileData(long sessionId, ReadOnlySpan<byte> bytes)
    {
        if (!HasWriteQueueCapacity)
        {
            return false;
        }

        _openFiles[sessionId].Bytes.Write(bytes);
        return true;
    }

    void IStopAndWaitReceiverEffects.FinishFile(long sessionId) => _sessionIdsAwaitingFileWrite.Enqueue(sessionId);

    void IStopAndWaitReceiverEffects.DiscardFile(long sessionId) =>
        Assert.True(_openFiles.Remove(sessionId), "It drops what there is not.");

    void IStopAndWaitReceiverEffects.ReportSessionEvent(
        StopAndWaitSessionEvent sessionEvent,
        PeerEndPoint from,
        StopAndWaitStartMessage start,
        long received
    ) => SessionEvents.Add(sessionEvent);

    void IStopAndWaitReceiverEffects.ReportSessionLimitReached(PeerEndPoint from) => SessionLimitRejectionCount++;

    void IStopAndWaitReceiverEffects.ReportUnknownPeer(PeerEndPoint from) => UnknownPeerDatagramCount++;
}
