using System.Globalization;

namespace Ordo.Storage;

/// <summary>The metadata of a snapshot.</summary>
public sealed record SnapshotInfo(ulong LastIncludedIndex, ulong LastIncludedTerm, long StateSizeBytes)
{
    private const string FileNamePrefix = "snapshot-";
    private const string FileNameSuffix = ".snap";
    private const int HexDigitCount = 16;

    internal string FileName => GetFileName(LastIncludedIndex, LastIncludedTerm);

    internal static string GetFileName(ulong index, ulong term) =>
        $"{FileNamePrefix}{index:x16}-{term:x16}{FileNameSuffix}";

    /// <summary>
    /// Returns whether a name is a snapshot file name. Ordinal sorting orders such names by log index.
    /// </summary>
    internal static bool IsSnapshotFileName(string name) =>
        name.StartsWith(FileNamePrefix, StringComparison.Ordinal)
        && name.Length == FileNamePrefix.Length + (2 * HexDigitCount) + 1 + FileNameSuffix.Length
        && TryParseHex(name.AsSpan(FileNamePrefix.Length, HexDigitCount), out var index)
        && TryParseHex(name.AsSpan(FileNamePrefix.Length + HexDigitCount + 1, HexDigitCount), out var term)
        && name == GetFileName(index, term);

    private static bool TryParseHex(ReadOnlySpan<char> digits, out ulong number) =>
        ulong.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out number);
}
