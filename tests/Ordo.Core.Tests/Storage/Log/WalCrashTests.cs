using Ordo.Primitives;

namespace Ordo.Storage.Tests;

/// <summary>
/// Runs random log operations with random crashes. Recovery must return all flushed records in order. It may also
/// return the record that was being written, but no others.
/// </summary>
public sealed class WalCrashTests
{
    [Fact]
    public void Random_crashes_lose_no_flushed_records_and_add_none() =>
        SeededTestRunner.RunForEachSeed(250, 250, random => new CrashScenario(random).Run());

    [Fact]
    [Tier(TestTier.Integration)]
    public void Many_random_crashes_lose_no_flushed_records_and_add_none() =>
        SeededTestRunner.RunForEachSeed(3000, 1000, random => new CrashScenario(random).Run());

    private sealed class CrashScenario(SeededRandom random)
    {
        private readonly MemoryDisk _disk = new();

        /// <summary>
        /// The records that recovery must return, because they were flushed and the test has not allowed the log to
        /// discard them.
        /// </summary>
        private readonly SortedDictionary<ulong, byte[]> _flushedPayloadsByRecordNumber = [];

        /// <summary>
        /// The number of the segment that holds each flushed record. The test uses it to determine which records
        /// disappear when old segments are discarded.
        /// </summary>
        private readonly Dictionary<ulong, ulong> _segmentNumberByRecord = [];

        private ulong _lastFlushedRecordNumber;
        private byte[]? _unflushedPayload;

        public void Run()
        {
            for (var run = 0; run < 6; run++)
            {
                _disk.InjectFailureUntilRestart(random.Next(400));
                try
                {
                    using var log = WalTestHelpers.OpenLog(_disk, out var recovered);
                    AssertRecovered(recovered);
                    RunRandomOperations(log);
                }
                catch (IOException)
                {
                    // The injected disk failure interrupted an operation. This is expected, and the test continues with
                    // a crash and recovery.
                }

                SimulateKillOrPowerLoss();
            }

            using var finalLog = WalTestHelpers.OpenLog(_disk, out var finalRecords);
            AssertRecovered(finalRecords);
        }

        private void SimulateKillOrPowerLoss()
        {
            switch (random.Next(3))
            {
                case 0:
                    _disk.SimulateProcessKill();
                    break;
                default:
                    _disk.SimulatePowerLoss(random);
                    break;
            }
        }

        private void AssertRecovered(List<RecoveredRecord> recovered)
        {
            var expected = recovered.Count > 0 ? recovered[0].RecordNumber : _lastFlushedRecordNumber + 1;
            if (_flushedPayloadsByRecordNumber.Count > 0)
            {
                Assert.True(
                    expected <= _flushedPayloadsByRecordNumber.Keys.First(),
                    "A flushed record is missing at the start."
                );
            }

            foreach (var record in recovered)
            {
                Assert.Equal(expected++, record.RecordNumber);
                if (record.RecordNumber > _lastFlushedRecordNumber)
                {
                    Assert.Equal(_lastFlushedRecordNumber + 1, record.RecordNumber);
                    Assert.Equal(_unflushedPayload, record.Payload);
                    TrackFlushedRecord(record.RecordNumber, record.SegmentNumber, record.Payload);
                }
                else if (_flushedPayloadsByRecordNumber.TryGetValue(record.RecordNumber, out var payload))
                {
                    Assert.Equal(payload, record.Payload);
                }
            }

            Assert.Equal(_lastFlushedRecordNumber + 1, expected);
            _unflushedPayload = null;
        }

        private void TrackFlushedRecord(ulong number, ulong segmentNumber, byte[] payload)
        {
            _flushedPayloadsByRecordNumber[number] = payload;
            _segmentNumberByRecord[number] = segmentNumber;
            _lastFlushedRecordNumber = number;
        }

        private void RunRandomOperations(WriteAheadLog log)
        {
            var steps = random.Next(60);
            for (var step = 0; step < steps; step++)
            {
                switch (random.Next(10))
                {
                    case 0:
                        ReleaseSegments(log);
                        break;
                    case 1:
                        log.PreallocateSpareSegmentChunk();
                        break;
                    default:
                        WriteAndFlushRandomRecord(log);
                        break;
                }
            }

            if (random.NextBool(0.5))
            {
                _unflushedPayload = CreateRandomPayload();
                log.Write(_unflushedPayload);
            }
        }

        private void WriteAndFlushRandomRecord(WriteAheadLog log)
        {
            _unflushedPayload = CreateRandomPayload();
            var position = log.Write(_unflushedPayload);
            log.Flush();
            TrackFlushedRecord(position.RecordNumber, position.SegmentNumber, _unflushedPayload);
            _unflushedPayload = null;
        }

        private void ReleaseSegments(WriteAheadLog log)
        {
            var cutoffGeneration = (ulong)
                random.NextInRange((long)log.ActiveSegmentNumber - log.SegmentCount + 1, (long)log.ActiveSegmentNumber);
            foreach (
                var number in _flushedPayloadsByRecordNumber
                    .Keys.Where(number =>
                        _segmentNumberByRecord[number] < cutoffGeneration && number != _lastFlushedRecordNumber
                    )
                    .ToList()
            )
            {
                _flushedPayloadsByRecordNumber.Remove(number);
            }

            log.ReleaseSegmentsBefore(cutoffGeneration);
        }

        private byte[] CreateRandomPayload()
        {
            var bytes = new byte[1 + (random.NextBool(0.1) ? random.Next(2048) : random.Next(200))];
            for (var i = 0; i < bytes.Length; i++)
            {
                bytes[i] = (byte)random.Next(256);
            }

            return bytes;
        }
    }
}
