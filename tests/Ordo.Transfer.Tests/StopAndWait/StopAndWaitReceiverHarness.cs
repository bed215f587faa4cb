using System.Text;
using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;

namespace Ordo.Transfer.Tests.StopAndWait;

/// <summary>Hosts a stop-and-wait receiver with in-memory I/O and a manual clock.</summary>
internal sealed class StopAndWaitReceiverHarness : IStopAndWaitReceiverEffects
{
    private readonly Dictionary<long, (string Name, MemoryStream Bytes)> _openFiles = [];
    private readonly Queue<long> _sessionIdsAwaitingFileWrite = new();

    public StopAndWaitReceiverHarness(StopAndWaitReceiverOptions? options = null) =>
        Receiver = new StopAndWaitReceiver(options ?? new StopAndWaitReceiverOptions(), this);

    public StopAndWaitReceiver Receiver { get; }

    public Instant Now { get; private set; } = new(1_000_000);

    public Queue<(PeerEndPoint To, byte[] Datagram)> SentDatagrams { get; } = new();

    public List<(string Name, byte[] Bytes)> StoredFiles { get; } = [];

    public List<StopAndWaitSessionEvent> SessionEvents { get; } = [];

    /// <summary>The number of files that the receiver has opened but not yet finished or discarded.</summary>
    public int OpenFileCount => _openFiles.Count;

    public int SessionLimitRejectionCount { get; private set; }

    public int UnknownPeerDatagramCount { get; private set; }

    public bool AutoCompletesFileWrites { get; set; } = true;

    public bool HasWriteQueueCapacity { get; set; } = true;

    public Func<StopAndWaitStartMessage, bool> AcceptFilePredicate { get; set; } = _ => true;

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

    /// <summary>Advances the clock and fires all timers that become due.</summary>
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

    /// <summary>Simulates a disk error for every open file.</summary>
    public void FailOpenFiles()
    {
        foreach (var sessionId in _openFiles.Keys.ToList())
        {
            _openFiles.Remove(sessionId);
            Receiver.OnStoreFailed(sessionId);
        }
    }

    /// <summary>Removes the queued responses and returns them as text.</summary>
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
        Assert.True(_openFiles.Remove(sessionId), "The receiver discarded a file that is not open.");

    void IStopAndWaitReceiverEffects.ReportSessionEvent(
        StopAndWaitSessionEvent sessionEvent,
        PeerEndPoint from,
        StopAndWaitStartMessage start,
        long received
    ) => SessionEvents.Add(sessionEvent);

    void IStopAndWaitReceiverEffects.ReportSessionLimitReached(PeerEndPoint from) => SessionLimitRejectionCount++;

    void IStopAndWaitReceiverEffects.ReportUnknownPeer(PeerEndPoint from) => UnknownPeerDatagramCount++;
}
