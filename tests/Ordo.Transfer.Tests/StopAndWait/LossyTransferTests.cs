using System.Text;
using Ordo.Primitives;
using Ordo.Transfer.Core.StopAndWait;

namespace Ordo.Transfer.Tests.StopAndWait;

/// <summary>Tests stop-and-wait transfers with simulated loss, duplication, delay and reordering.</summary>
public sealed class LossyTransferTests
{
    private const int DataMessageHeaderBytes = 8;

    /// <summary>
    /// The file sizes to test. Some are close to the number of bytes that fit in one or two datagrams.
    /// </summary>
    public static TheoryData<int> FileSizes =>
        [
            0,
            1,
            1024 - DataMessageHeaderBytes - 1,
            1024 - DataMessageHeaderBytes,
            1024 - DataMessageHeaderBytes + 1,
            (2 * (1024 - DataMessageHeaderBytes)) - 1,
            2 * (1024 - DataMessageHeaderBytes),
            5_000,
            100_000,
        ];

    [Theory]
    [MemberData(nameof(FileSizes))]
    public void Files_of_various_sizes_arrive_intact(int size)
    {
        foreach (var seed in TestSeed.GetSeeds(20))
        {
            SimulateAndAssertFileIntact(
                seed,
                CreateRandomContent(seed, size),
                StopAndWaitReceiverOptions.DefaultMaxDatagramSize
            );
        }
    }

    [Fact]
    public void Ten_megabyte_file_arrives_intact()
    {
        var seed = (ulong)TestSeed.Get();
        SimulateAndAssertFileIntact(
            seed,
            CreateRandomContent(seed, 10_000_000),
            StopAndWaitReceiverOptions.DefaultMaxDatagramSize
        );
    }

    [Fact]
    public void File_full_of_delimiters_arrives_intact()
    {
        var seed = (ulong)TestSeed.Get();
        SimulateAndAssertFileIntact(
            seed,
            Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat(" | ", 20_000))),
            512
        );
    }

    /// <summary>
    /// Runs a transfer and checks the received content. The receiver may store a small file twice. This happens if
    /// every message is duplicated and the duplicates arrive late, so that they look like a new transfer.
    /// </summary>
    private static void SimulateAndAssertFileIntact(ulong seed, byte[] content, int bufferSize)
    {
        var simulation = new LossyTransferSimulation(seed, content, bufferSize);
        var result = simulation.Run();
        Assert.True(result == StopAndWaitSenderAction.Done, $"seed {seed}: {result}");
        Assert.NotEmpty(simulation.ReceiverHarness.StoredFiles);
        Assert.All(simulation.ReceiverHarness.StoredFiles, file =>
            Assert.True(content.AsSpan().SequenceEqual(file.Bytes), $"seed {seed}")
        );
        Assert.True(
            simulation.ReceiverHarness.StoredFiles.Count == 1 || content.Length <= 3 * bufferSize,
            $"seed {seed}: {simulation.ReceiverHarness.StoredFiles.Count} files"
        );
        simulation.ReceiverHarness.AdvanceTime(StopAndWaitReceiver.IdleTimeout);
        Assert.Equal(
            (0, 0),
            (simulation.ReceiverHarness.Receiver.SessionCount, simulation.ReceiverHarness.OpenFileCount)
        );
    }

    private static byte[] CreateRandomContent(ulong seed, int size)
    {
        var random = new SeededRandom(seed);
        var content = new byte[size];
        for (var i = 0; i < size; i++)
        {
            content[i] = (byte)random.NextUInt64();
        }

        return content;
    }
}
