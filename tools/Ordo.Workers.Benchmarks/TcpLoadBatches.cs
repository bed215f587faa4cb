using System.Text;
using Ordo.Primitives;
using Ordo.Workers.Core.Arithmetic;

namespace Ordo.Workers.Benchmarks;

/// <summary>Requests and their expected responses, precomputed so that only the server is measured.</summary>
internal sealed class TcpLoadBatches
{
    /// <summary>
    /// The number of precomputed batches. Clients cycle through the batches, so consecutive rounds send different
    /// numbers.
    /// </summary>
    private const int BatchCount = 64;

    private readonly List<(byte[] RequestBytes, byte[] ExpectedResponseBytes)> _batches;

    /// <summary>Generates 31-bit numbers from a fixed seed.</summary>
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

    /// <summary>The length in bytes of the longest response to a batch.</summary>
    public int MaxBatchResponseLength => _batches.Max(batch => batch.ExpectedResponseBytes.Length);

    /// <summary>Gets the batch for a round, cycling through all batches.</summary>
    public (byte[] RequestBytes, byte[] ExpectedResponseBytes) this[int round] => _batches[round % BatchCount];

    private static (byte[] RequestBytes, byte[] ExpectedResponseBytes) CreateBatch(IReadOnlyList<int> numbers) =>
        (
            Encoding.ASCII.GetBytes(string.Concat(numbers.Select(number => $"{number}\n"))),
            Encoding.ASCII.GetBytes(
                string.Concat(numbers.Select(number => Primality.IsPrime(number) ? "is prime" : "is not prime"))
            )
        );
}
