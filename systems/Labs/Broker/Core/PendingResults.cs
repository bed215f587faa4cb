using System.Numerics;
using Ordo.Systems.Shared.Core.Arithmetic;

namespace Ordo.Systems.Labs.Broker.Core;

/// <summary>The requests of a client that have no result yet.</summary>
/// <remarks>
/// The protocol has no request IDs, but a result repeats the operands of its request. One operand means a primality
/// test, and two mean a greatest common divisor.
/// </remarks>
internal sealed class PendingResults
{
    /// <summary>Beyond this number of requests, the oldest one is forgotten.</summary>
    private const int MaxRequests = 10_000;

    private readonly List<BigInteger[]> _operandsOfRequests = [];

    public int Count => _operandsOfRequests.Count;

    /// <summary>Records a line that the client sends, if it is a request that a worker would answer.</summary>
    public void AddIfRequest(string line)
    {
        var operands = SplitWords(line) switch
        {
            ["isprime", var number] => ParseOperands(number),
            ["gcd", var left, var right] => ParseOperands(left, right),
            _ => null,
        };
        if (operands is null || RequestKeyword.MatchPrefix(MessageText.Encode(line)) is null)
        {
            return;
        }

        if (Count == MaxRequests)
        {
            _operandsOfRequests.RemoveAt(0);
        }

        _operandsOfRequests.Add(operands);
    }

    /// <summary>Removes the oldest request that a published line answers. Returns false if there is none.</summary>
    public bool TryComplete(string line)
    {
        var operands = SplitWords(line) switch
        {
            [var number, "is", .., "prime" or "range"] => ParseOperands(number),
            ["gcd", "for", var left, var right, "is", _] => ParseOperands(left, right),
            _ => null,
        };
        var index = operands is null ? -1 : _operandsOfRequests.FindIndex(pending => pending.SequenceEqual(operands));
        if (index < 0)
        {
            return false;
        }

        _operandsOfRequests.RemoveAt(index);
        return true;
    }

    private static string[] SplitWords(string line) => line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    private static BigInteger[]? ParseOperands(params string[] words)
    {
        var operands = new BigInteger[words.Length];
        for (var i = 0; i < words.Length; i++)
        {
            if (!IntegerParser.TryParse(words[i], out operands[i]))
            {
                return null;
            }
        }

        return operands;
    }
}
