using System.Globalization;

namespace Ordo.Storage;

/// <summary>Which snapshot it is.</summary>
public sealed record SnapshotInfo(ulong Index, ulong Term, long Length)
{
    private const string Prefix = "snapshot-";
    private const string Suffix = ".snap";
    private const int HexDigits = 16;

    internal string FileName => GetFileName(Index, Term);

    internal static string GetFileName(ulong index, ulong term) => $"{Prefix}{index:x16}-{term:x16}{Suffix}";

    /// <summary>
    /// Whether a file name is that of a snapshot. Names in ordinal order are snapshots in order of index.
    /// </summary>
    internal static bool IsSnapshotFileName(string name) =>
        name.StartsWith(Prefix, StringComparison.Ordinal)
        && name.Length == Prefix.Length + (2 * HexDigits) + 1 + Suffix.Length
        && TryParseHex(name.AsSpan(Prefix.Length, HexDigits), out var index)
        && TryParseHex(name.AsSpan(Prefix.Length + HexDigits + 1, HexDigits), out var term)
        && name == GetFileName(index, term);

    private static bool TryParseHex(ReadOnlySpan<char> digits, out ulong number) =>
        ulong.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out number);
}
