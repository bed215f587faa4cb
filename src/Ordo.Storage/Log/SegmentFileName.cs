using System.Globalization;

namespace Ordo.Storage;

/// <summary>
/// Formats and parses the names of segments (<c>wal-SEGMENT.log</c>) and spare files (<c>spare-NUMBER.log</c>).
/// Both numbers have 16 hexadecimal digits.
/// </summary>
internal static class SegmentFileName
{
    private const string SegmentPrefix = "wal-";
    private const string SparePrefix = "spare-";
    private const string Suffix = ".log";

    public static string ForSegment(ulong segmentNumber) => $"{SegmentPrefix}{segmentNumber:x16}{Suffix}";

    public static string ForSpare(ulong number) => $"{SparePrefix}{number:x16}{Suffix}";

    public static bool TryParseSegment(string name, out ulong segmentNumber) =>
        TryParse(name, SegmentPrefix, out segmentNumber);

    public static bool TryParseSpare(string name, out ulong number) => TryParse(name, SparePrefix, out number);

    private static bool TryParse(string name, string prefix, out ulong number)
    {
        number = 0;
        return name.Length == prefix.Length + 16 + Suffix.Length
            && name.StartsWith(prefix, StringComparison.Ordinal)
            && name.EndsWith(Suffix, StringComparison.Ordinal)
            && ulong.TryParse(
                name.AsSpan(prefix.Length, 16),
                NumberStyles.AllowHexSpecifier,
                CultureInfo.InvariantCulture,
                out number
            )
            && !name.AsSpan().ContainsAnyInRange('A', 'F');
    }
}
