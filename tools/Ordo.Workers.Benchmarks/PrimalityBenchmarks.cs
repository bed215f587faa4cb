using System.Numerics;
using BenchmarkDotNet.Attributes;
using Ordo.Primitives;
using Ordo.Workers.Core.Arithmetic;

namespace Ordo.Workers.Benchmarks;

/// <summary>
/// Measures the time per primality test on one core. The targets are 1,000,000 32-bit numbers or 150,000 64-bit primes
/// per second.
/// </summary>
public class PrimalityBenchmarks
{
    private const int SampleCount = 1024;
    private const int SampleCount128Bit = 16;

    private ulong[] _random32BitNumbers = [];
    private ulong[] _primes32Bit = [];
    private ulong[] _random64BitNumbers = [];
    private ulong[] _primes64Bit = [];
    private BigInteger[] _primes128Bit = [];

    /// <summary>Generates the inputs from a fixed seed.</summary>
    [GlobalSetup]
    public void GenerateInputs()
    {
        var random = new SeededRandom(1);
        _random32BitNumbers = GenerateNumbers(() => random.NextUInt64() >> 32);
        _primes32Bit = GenerateNumbers(() => FindPrimeNear(random.NextUInt64() >> 32));
        _random64BitNumbers = GenerateNumbers(random.NextUInt64);
        _primes64Bit = GenerateNumbers(() => FindPrimeNear(random.NextUInt64() | (1UL << 63)));
        _primes128Bit =
        [
            .. Enumerable
                .Range(0, SampleCount128Bit)
                .Select(_ => FindPrimeNear(((BigInteger)random.NextUInt64() << 64) | (BigInteger.One << 127))),
        ];
    }

    [Benchmark(Description = "random 32-bit numbers", OperationsPerInvoke = SampleCount)]
    public int Random32Bit() => CountPrimes(_random32BitNumbers);

    [Benchmark(Description = "32-bit primes", OperationsPerInvoke = SampleCount)]
    public int Primes32Bit() => CountPrimes(_primes32Bit);

    [Benchmark(Description = "random 64-bit numbers", OperationsPerInvoke = SampleCount)]
    public int Random64Bit() => CountPrimes(_random64BitNumbers);

    [Benchmark(Description = "64-bit primes", OperationsPerInvoke = SampleCount)]
    public int Primes64Bit() => CountPrimes(_primes64Bit);

    [Benchmark(Description = "128-bit primes (Baillie-PSW)", OperationsPerInvoke = SampleCount128Bit)]
    public int Primes128Bit()
    {
        var primes = 0;
        foreach (var number in _primes128Bit)
        {
            primes += Primality.IsPrime(number) ? 1 : 0;
        }

        return primes;
    }

    private static int CountPrimes(ulong[] numbers)
    {
        var primes = 0;
        foreach (var number in numbers)
        {
            primes += Primality.IsPrime(number) ? 1 : 0;
        }

        return primes;
    }

    private static ulong[] GenerateNumbers(Func<ulong> generate) =>
        [.. Enumerable.Range(0, SampleCount).Select(_ => generate())];

    private static ulong FindPrimeNear(ulong start)
    {
        var number = start | 1;
        while (!Primality.IsPrime(number))
        {
            number -= 2;
        }

        return number;
    }

    private static BigInteger FindPrimeNear(BigInteger start)
    {
        var number = start + 1;
        while (!Primality.IsPrime(number))
        {
            number += 2;
        }

        return number;
    }
}
