using System.Globalization;

namespace Ordo.Server.Http;

/// <summary>Converts lease IDs, which are opaque strings in the REST API.</summary>
internal static class LeaseIdText
{
    /// <summary>No lease has this ID, because lease IDs start at 1.</summary>
    private const ulong UnknownId = 0;

    public static string Format(ulong id) => id.ToString(CultureInfo.InvariantCulture);

    /// <summary>Parses an ID. Clients do not know the format, so any other text just names an unknown lease.</summary>
    public static ulong Parse(string text) => ValueRule.TryParseNumber(text, out var id) ? (ulong)id : UnknownId;
}
