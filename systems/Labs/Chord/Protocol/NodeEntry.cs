using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Ordo.CommandLine;

namespace Ordo.Systems.Labs.Chord.Protocol;

/// <summary>
/// A table entry of the document's protocol, such as <c>(24, 127.0.0.1:5001)</c>.
/// </summary>
internal sealed record NodeEntry(int Id, string Address)
{
    private const string IdAddressSeparator = ", ";

    /// <summary>Parses an entry from a peer. Returns false if it is malformed.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out NodeEntry? entry)
    {
        entry = null;
        var comma = text.IndexOf(IdAddressSeparator, StringComparison.Ordinal);
        if (
            comma < 0
            || text[0] != '('
            || text[^1] != ')'
            || !int.TryParse(text.AsSpan(1, comma - 1), NumberStyles.None, CultureInfo.InvariantCulture, out var id)
            || !HostAndPort.TryParse(text[(comma + IdAddressSeparator.Length)..^1], out var address)
        )
        {
            return false;
        }

        entry = new NodeEntry(id, address.ToString());
        return true;
    }

    public override string ToString() => $"({Id}{IdAddressSeparator}{Address})";
}
