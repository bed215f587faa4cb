using System.Security.Cryptography;
using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Records;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Receiving;
using Ordo.Transfer.Receiving.Fast;
using Ordo.Transfer.Storage;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>Checks that malicious traffic cannot crash a receiver or exhaust its resources.</summary>
public sealed class FastReceiverRobustnessTests : IDisposable
{
    private readonly RecordingUdpSocket _udpSocket = new();
    private readonly TransferDirectories _directories = new();
    private readonly FastReceiver _receiver;
    private int _rejectionCount;
    private int _storedFileCount;
    private Instant _now = new(1_000_000);

    public FastReceiverRobustnessTests() =>
        _receiver = new FastReceiver(
            _udpSocket,
            Inbox.OpenAndRemoveStaleFiles(new InboxOptions(_directories.DestinationDirectoryPath)),
            new FakeReceiverReporter(
                () => Interlocked.Increment(ref _rejectionCount),
                () => Interlocked.Increment(ref _storedFileCount)
            ),
            new FastReceiverOptions()
        );

    [Fact]
    public void Response_is_never_larger_than_the_request()
    {
        foreach (
            var size in (int[])
                [
                    1,
                    20,
                    DatagramHeader.EncodedSize,
                    100,
                    300,
                    HandshakeRequest.MinDatagramSize - 1,
                    HandshakeRequest.MinDatagramSize,
                    1_232,
                    65_507,
                ]
        )
        {
            foreach (var kind in Enum.GetValues<DatagramKind>())
            {
                _udpSocket.SentDatagrams.Clear();
                DeliverDatagram(new PeerEndPoint(7, 7), CreateHandshakeDatagram(size, kind, (ulong)size));
                Assert.True(
                    _udpSocket.SentDatagrams.Sum(sent => sent.Datagram.Length) <= size,
                    $"{kind} of {size} bytes"
                );
            }
        }
    }

    [Fact]
    public void Half_open_sessions_are_capped_and_expire()
    {
        SendHandshakeFlood(20_000);
        Assert.Equal(HalfOpenSessions.MaxEntries, _receiver.SessionCountIncludingHalfOpen);
        _now += TimeSpan.FromMinutes(1);
        _receiver.Tick(_now);
        Assert.Equal(0, _receiver.SessionCountIncludingHalfOpen);
        Assert.Equal(Instant.DistantFuture, _receiver.NextTickAt);
    }

    [Fact]
    public void Handshake_flood_does_not_lock_out_a_real_sender()
    {
        const int HandshakesPerRoundTrip = 15_000;
        SendHandshakeFlood(HandshakesPerRoundTrip);
        var sessionId = HandshakeAndGetSessionId();
        SendHandshakeFlood(HandshakesPerRoundTrip);
        _udpSocket.SentDatagrams.Clear();
        DeliverDatagram(new PeerEndPoint(7, 7), CreateDataDatagram(sessionId, 0, 0, 0));
        _receiver.Tick(_now);
        Assert.True(DatagramHeader.TryRead(Assert.Single(_udpSocket.SentDatagrams).Datagram, out var response));
        Assert.Equal(DatagramKind.Ack, response.Kind);
    }

    [Fact]
    public void Repeated_handshake_gets_the_same_session_and_a_new_packet_number()
    {
        var sessionId = HandshakeAndGetSessionId();
        Assert.Equal(sessionId, HandshakeAndGetSessionId());
        DeliverDatagram(new PeerEndPoint(7, 7), CreateDataDatagram(sessionId, 0, 0, 0));
        _receiver.Tick(_now);
        Assert.Equal(sessionId, HandshakeAndGetSessionId());
        Assert.Equal(1, _receiver.SessionCountIncludingHalfOpen);
        Assert.Equal(
            [0UL, 1UL, 2UL, 3UL],
            _udpSocket.SentDatagrams.Select(sent =>
                DatagramHeader.TryRead(sent.Datagram, out var header) ? header.PacketNumber : ulong.MaxValue
            )
        );
    }

    [Fact]
    public void Frees_the_memory_of_an_ended_session_without_further_traffic()
    {
        var initialMemory = _receiver.UnreservedWindowBytes;
        DeliverDatagram(new PeerEndPoint(7, 7), CreateDataDatagram(HandshakeAndGetSessionId(), 0, 0, 0));
        Assert.InRange(_receiver.UnreservedWindowBytes, 0, initialMemory - 1);
        while (_receiver.UnreservedWindowBytes < initialMemory)
        {
            Assert.NotEqual(Instant.DistantFuture, _receiver.NextTickAt);
            _now = Instant.Max(_now, _receiver.NextTickAt);
            _receiver.Tick(_now);
            Thread.Yield();
        }

        _now += TimeSpan.FromSeconds(5);
        _receiver.Tick(_now);
        Assert.Equal(Instant.DistantFuture, _receiver.NextTickAt);
    }

    [Fact]
    public void Shutdown_does_not_wait_for_a_stalled_disk()
    {
        using var workerBlocked = new ManualResetEventSlim();
        using var resumeWorker = new ManualResetEventSlim();
        var isReported = false;
        var receiver = new FastReceiver(
            _udpSocket,
            Inbox.OpenAndRemoveStaleFiles(new InboxOptions(_directories.DestinationDirectoryPath)),
            new FakeReceiverReporter(() => isReported = true, BlockWorker),
            new FastReceiverOptions { ShutdownTimeout = TimeSpan.FromMilliseconds(20) }
        );
        receiver.HandleDatagram(
            _now,
            new PeerEndPoint(7, 7),
            CreateHandshakeDatagram(HandshakeRequest.MinDatagramSize, DatagramKind.Handshake, 1)
        );
        Assert.True(DatagramHeader.TryRead(_udpSocket.SentDatagrams[^1].Datagram, out var header));
        receiver.HandleDatagram(
            _now,
            new PeerEndPoint(7, 7),
            CreateDataDatagram(header.SessionId, 0, 0, 0, CreateEmptyFileRecords())
        );
        receiver.Tick(_now);
        workerBlocked.Wait(TestContext.Current.CancellationToken);
        receiver.Dispose();
        resumeWorker.Set();
        Assert.True(isReported);

        void BlockWorker()
        {
            workerBlocked.Set();
            resumeWorker.Wait();
        }
    }

    [Fact]
    public void Survives_boundary_packet_numbers_and_offsets()
    {
        ulong[] boundaryValues =
        [
            0,
            1,
            63,
            64,
            8_127,
            8_128,
            8_191,
            8_192,
            8_254,
            1UL << 61,
            (1UL << 62) - 1,
            1UL << 62,
            long.MaxValue,
            ulong.MaxValue,
        ];
        var sessionId = HandshakeAndGetSessionId();
        foreach (var packetNumber in boundaryValues)
        {
            foreach (var leastUnacked in boundaryValues)
            {
                foreach (var offset in boundaryValues)
                {
                    DeliverDatagram(
                        new PeerEndPoint(7, 7),
                        CreateDataDatagram(sessionId, packetNumber, leastUnacked, offset)
                    );
                    _now += TimeSpan.FromMilliseconds(1);
                    _receiver.Tick(_now);
                }
            }
        }
    }

    [Fact]
    public void Many_accepted_handshakes_do_not_exceed_the_memory_limit()
    {
        var sessionIds = Enumerable.Range(0, 200).Select(i => HandshakeAndGetSessionId((ushort)(i + 1))).ToList();
        foreach (var (i, sessionId) in sessionIds.Index())
        {
            DeliverDatagram(new PeerEndPoint(7, (ushort)(i + 1)), CreateDataDatagram(sessionId, 0, 0, 0));
        }

        Assert.InRange(_receiver.UnreservedWindowBytes, 0, new FastReceiverOptions().TotalReceiveWindowBytes);
    }

    [Fact]
    public void Establishes_exactly_MaxSessionsByMemory_sessions()
    {
        for (ushort port = 1; port < 1000; port++)
        {
            DeliverDatagram(
                new PeerEndPoint(7, port),
                CreateHandshakeDatagram(HandshakeRequest.MinDatagramSize, DatagramKind.Handshake, 1)
            );
            Assert.True(DatagramHeader.TryRead(_udpSocket.SentDatagrams[^1].Datagram, out var header));
            if (header.Kind == DatagramKind.Reject)
            {
                break;
            }

            DeliverDatagram(new PeerEndPoint(7, port), CreateDataDatagram(header.SessionId, 0, 0, 0));
        }

        Assert.Equal(new FastReceiverOptions().MaxSessionsByMemory, _receiver.EstablishedSessionCount);
    }

    [Fact]
    [Kind(TestKind.RealTime)]
    public void Unacknowledged_replies_are_bounded()
    {
        var sessionId = HandshakeAndGetSessionId();
        var invalidOffers = new ByteWriter();
        var body = new ByteWriter();
        new FileOffer(0, "", 1, 0).Write(body);
        Span<byte> header = stackalloc byte[RecordHeader.EncodedSize];
        new RecordHeader(RecordKind.OfferFile, body.Length).Write(header);
        while (invalidOffers.Length < 1_000)
        {
            invalidOffers.WriteBytes(header);
            invalidOffers.WriteBytes(body.WrittenSpan);
        }

        var sentBytes = 0L;
        for (ulong packetNumber = 0; packetNumber < 2_000; packetNumber++)
        {
            DeliverDatagram(
                new PeerEndPoint(7, 7),
                CreateDataDatagram(sessionId, packetNumber, packetNumber, (ulong)sentBytes, invalidOffers.ToArray())
            );
            sentBytes += invalidOffers.Length;
            _now += TimeSpan.FromMilliseconds(1);
            _receiver.Tick(_now);
        }

        _now += TimeSpan.FromMinutes(1);
        _receiver.Tick(_now);
        Assert.Equal(0, _receiver.SessionCountIncludingHalfOpen);
        Assert.InRange(_rejectionCount, 1, 1_100);
    }

    [Fact]
    [Kind(TestKind.RealTime)]
    public void Random_records_leave_only_valid_and_partial_files_in_the_inbox()
    {
        var random = new SeededRandom((ulong)TestSeed.Get());
        var generator = new RandomRecordGenerator(random);
        for (ulong round = 0; round < 100; round++)
        {
            var port = (ushort)(1 + random.Next(8));
            SendInRandomChunks(
                port,
                HandshakeAndGetSessionId(port, nonce: 100 + round),
                generator.GenerateRecordStream(random.Next(8)),
                random
            );
            _now += random.NextInRange(TimeSpan.Zero, TimeSpan.FromSeconds(1));
            _receiver.Tick(_now);
        }

        _now += TimeSpan.FromMinutes(1);
        _receiver.Tick(_now);
        Assert.Equal(0, _receiver.SessionCountIncludingHalfOpen);
        _receiver.Dispose();
        Assert.True(
            _storedFileCount > 0 && _rejectionCount > 0,
            $"Expected both stored and rejected files, but got {_storedFileCount} and {_rejectionCount}."
        );
        Assert.Equal(
            ["here", "there"],
            Directory
                .EnumerateFileSystemEntries(Path.GetDirectoryName(_directories.DestinationDirectoryPath)!)
                .Select(Path.GetFileName)
                .Order(StringComparer.Ordinal)
        );
        foreach (
            var path in Directory.EnumerateFiles(
                _directories.DestinationDirectoryPath,
                "*",
                SearchOption.AllDirectories
            )
        )
        {
            var name = Path.GetRelativePath(_directories.DestinationDirectoryPath, path);
            Assert.True(
                name.EndsWith(".ordo-part", StringComparison.Ordinal)
                    ? new FileInfo(path).Length < FileOffer.MinResumableSize * 2
                    : Array.Exists(RandomRecordGenerator.CandidateFileNames, knownName =>
                        name == knownName || name.StartsWith($"{knownName}.", StringComparison.Ordinal)
                    ),
                name
            );
        }
    }

    [Fact]
    public void Random_datagrams_create_no_files()
    {
        var random = new SeededRandom((ulong)TestSeed.Get());
        var sessionId = HandshakeAndGetSessionId();
        for (var i = 0; i < 20_000; i++)
        {
            var datagram = new byte[random.Next(300)];
            for (var index = 0; index < datagram.Length; index++)
            {
                datagram[index] = (byte)random.NextUInt64();
            }

            if (datagram.Length >= DatagramHeader.EncodedSize)
            {
                // A datagram reaches the frame parser only if its checksum and session ID are valid. Always write a
                // valid checksum, and use the real session ID half of the time.
                new DatagramHeader(
                    (DatagramKind)(0xC0 + random.Next(8)),
                    random.NextBool(0.5) ? sessionId : random.NextUInt64(),
                    (ulong)random.Next(1 << 20)
                ).Write(datagram);
                DatagramHeader.WriteCrc(datagram);
            }

            DeliverDatagram(new PeerEndPoint(7, 7), datagram);
            _receiver.Tick(_now);
        }

        _receiver.Dispose();
        Assert.Empty(Directory.GetFileSystemEntries(_directories.DestinationDirectoryPath));
    }

    /// <summary>
    /// Sends a stream in random chunks, with loss, duplication, reordering and occasional invalid header fields.
    /// </summary>
    private void SendInRandomChunks(ushort port, ulong sessionId, byte[] stream, SeededRandom random)
    {
        var chunks = new List<(int Offset, int Length)>();
        for (var offset = 0; offset < stream.Length; offset += chunks[^1].Length)
        {
            chunks.Add((offset, Math.Min(stream.Length - offset, 1 + random.Next(400))));
        }

        for (var packetNumber = 0; packetNumber < chunks.Count * 2; packetNumber++)
        {
            var (chunkOffset, length) = chunks[random.NextBool(0.7) ? packetNumber / 2 : random.Next(chunks.Count)];
            var leastUnacked = random.NextBool(0.95) ? 0 : (ulong)random.Next(packetNumber + 10);
            var offset = random.NextBool(0.98) ? (ulong)chunkOffset : random.NextUInt64() >> random.Next(64);
            DeliverDatagram(
                new PeerEndPoint(7, port),
                CreateDataDatagram(
                    sessionId,
                    (ulong)(random.NextBool(0.95) ? packetNumber : random.Next(packetNumber + 100)),
                    leastUnacked,
                    offset,
                    stream.AsSpan(chunkOffset, length)
                )
            );
            _receiver.Tick(_now);
        }
    }

    private sealed class FakeReceiverReporter(Action onError, Action? onStored = null) : IReceiverReporter
    {
        public void OnReady() { }

        void IReceiverReporter.OnStopAndWaitSessionEvent(
            StopAndWaitSessionEvent sessionEvent,
            PeerEndPoint from,
            StopAndWaitStartMessage start,
            long received
        ) { }

        void IReceiverReporter.OnFileStored(
            PeerEndPoint from,
            string requestedName,
            string name,
            long size,
            bool isFastMode
        ) => onStored?.Invoke();

        void IReceiverReporter.OnFileFailed(
            FileFailureKind kind,
            PeerEndPoint from,
            string requestedName,
            long size,
            string reason
        )
        {
            if (kind == FileFailureKind.Rejected)
            {
                onError();
            }
        }

        public void Warn(string line) => onError();
    }

    public void Dispose()
    {
        _receiver.Dispose();
        _udpSocket.Dispose();
        _directories.Dispose();
    }

    private static byte[] CreateHandshakeDatagram(int size, DatagramKind kind, ulong nonce)
    {
        var datagram = new byte[size];
        if (size > HandshakeRequest.BodyOffset)
        {
            new DatagramHeader(kind, SessionId: 5, PacketNumber: 0).Write(datagram);
            new HandshakeRequest(new Nonce(nonce), IsEncrypted: false).Write(datagram);
            datagram[HandshakeRequest.BodyOffset] = HandshakeRequest.ProtocolVersion;
            DatagramHeader.WriteCrc(datagram);
        }

        return datagram;
    }

    private static byte[] CreateDataDatagram(
        ulong sessionId,
        ulong packetNumber,
        ulong leastUnacked,
        ulong offset,
        params ReadOnlySpan<byte> chunk
    )
    {
        var body = new ByteWriter();
        body.WriteBool(value: true);
        body.WriteVarUInt64(leastUnacked);
        body.WriteVarUInt64(0);
        body.WriteVarUInt64(offset);
        body.WriteBytes(chunk);
        var datagram = new byte[DatagramHeader.EncodedSize + body.Length];
        new DatagramHeader(DatagramKind.Data, sessionId, packetNumber).Write(datagram);
        body.WrittenSpan.CopyTo(datagram.AsSpan(DatagramHeader.EncodedSize));
        DatagramHeader.WriteCrc(datagram);
        return datagram;
    }

    private ulong HandshakeAndGetSessionId(ushort port = 7, ulong nonce = 1)
    {
        DeliverDatagram(
            new PeerEndPoint(7, port),
            CreateHandshakeDatagram(HandshakeRequest.MinDatagramSize, DatagramKind.Handshake, nonce)
        );
        Assert.True(DatagramHeader.TryRead(_udpSocket.SentDatagrams[^1].Datagram, out var header));
        Assert.Equal(DatagramKind.Accept, header.Kind);
        return header.SessionId;
    }

    private void SendHandshakeFlood(int count)
    {
        for (var i = 0; i < count; i++)
        {
            DeliverDatagram(
                new PeerEndPoint(8, (ushort)i),
                CreateHandshakeDatagram(HandshakeRequest.MinDatagramSize, DatagramKind.Handshake, (ulong)i)
            );
        }
    }

    private static byte[] CreateEmptyFileRecords()
    {
        var records = new ByteWriter();
        var body = new ByteWriter();
        new FileOffer(0, "empty", 0, 0).Write(body);
        AddRecord(RecordKind.OfferFile, body.WrittenSpan);
        body.Clear();
        new BeginFileRecord(0, 0).Write(body);
        AddRecord(RecordKind.BeginFile, body.WrittenSpan);
        AddRecord(RecordKind.EndFile, SHA256.HashData([]));
        return records.ToArray();

        void AddRecord(RecordKind kind, ReadOnlySpan<byte> recordBody)
        {
            Span<byte> header = stackalloc byte[RecordHeader.EncodedSize];
            new RecordHeader(kind, recordBody.Length).Write(header);
            records.WriteBytes(header);
            records.WriteBytes(recordBody);
        }
    }

    private void DeliverDatagram(PeerEndPoint from, byte[] datagram) => _receiver.HandleDatagram(_now, from, datagram);
}
