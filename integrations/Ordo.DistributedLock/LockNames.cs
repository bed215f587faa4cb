using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Ordo.DistributedLock;

/// <summary>Maps the arbitrary names of the DistributedLock library to valid Ordo names.</summary>
/// <remarks>The mapping must never change, or two versions of an application would use different locks.</remarks>
internal static class LockNames
{
    private const int MaxNameLength = 200;
    private const int MaxPrefixLength = 128;

    public static string ToValidName(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (name.Length is > 0 and <= MaxNameLength && name.All(IsAllowed))
        {
            return name;
        }

        // The prefix keeps the name recognizable, and lets permissions on name prefixes apply.
        var prefix = string.Concat(name.Take(MaxPrefixLength).Select(symbol => IsAllowed(symbol) ? symbol : '_'));
        return $"{prefix}:{ComputeHash(name)}";
    }

    private static bool IsAllowed(char symbol) =>
        char.IsAsciiLetterOrDigit(symbol) || symbol is '.' or '_' or ':' or '-';

    /// <summary>Hashes the UTF-16 code units. An encoder would map all unpaired surrogates to one character.</summary>
    private static string ComputeHash(string name)
    {
        var bytes = new byte[name.Length * sizeof(char)];
        for (var i = 0; i < name.Length; i++)
        {
            BinaryPrimitives.WriteUInt16LittleEndian(bytes.AsSpan(i * sizeof(char)), name[i]);
        }

        return Convert.ToHexStringLower(SHA256.HashData(bytes));
    }
}
