using System.Text;
using Ordo.Primitives;
using Ordo.Workers.Core.Arithmetic;

namespace Ordo.Workers.Benchmarks;

/// <summary>
/// What the clients of a measurement ask and are to hear, made beforehand so that only the server is measured.
/// </summary>
internal sealed class TcpLoadBatches
{
    /// <summary>Enough that no two neighbours are alike.</summary>
    private const int BatchCount = 64;

    private readonly List<(byte[] RequestBytes, byte[] ExpectedResponseBytes)> _batches;

    /// <summary>Draws the numbers of 31 bit; the same ones in each run.</summary>
    /// <param name="batchSize">How many numbers a batch has.</param>
    public TcpLoadBatches(int batchSize)
    {
        var random = new SeededRandom(1);
        BatchSize = batchSize;
        _batches =
        [
            .. Enumerable
                .Range(0, BatchCount)
                .Select(_ => CreateBatch([.. Enumerable.Range(0, batchSize).Select(_ => random.Next(int.MaxValue))])),
        ];
    }

    /// <summary>How many numbers a batch has.</summary>
    public int BatchSize { get; }

    /// <summary>The most bytes that answer a batch.</summary>
    public int MaxBatchResponseLength => _batches.Max(batch => batch.ExpectedResponseBytes.Length);

    /// <summary>The batch of a round; they come again and again.</summary>
    public (byte[] RequestBytes, byte[] ExpectedResponseBytes) this[int round] => _batches[round % BatchCount];

    private static (byte[] RequestBytes, byte[] ExpectedResponseBytes) CreateBatch(IReadOnlyList<int> numbers) =>
        (
            Encoding.ASCII.GetBytes(string.Concat(numbers.Select(number => $"{number}\n"))),
            Encoding.ASCII.GetBytes(
                string.Concat(numbers.Select(number => Primality.IsPrime(number) ? "is prime" : "is not prime"))
            )
        );
}
