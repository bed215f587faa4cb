using System.Globalization;
using System.Net;
using Ordo.Systems.Olympics.Core;

namespace Ordo.Systems.Olympics.Api;

/// <summary>
/// Parses the arguments in a request path. An invalid one throws <see cref="RequestFailedException"/>.
/// </summary>
internal static class UrlPathArguments
{
    /// <summary>Parses a whole number from 0 to <paramref name="max"/>.</summary>
    public static long ParseInteger(string text, long max) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= max
            ? number
            : throw CreateInvalidRequestError(text);

    /// <summary>Parses a number from <paramref name="min"/> up to but excluding <paramref name="limit"/>.</summary>
    public static double ParseDouble(string text, double min, double limit) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
        && number >= min
        && number < limit
            ? number
            : throw CreateInvalidRequestError(text);

    /// <summary>Parses an <c>ip:port</c> address, and returns it in its canonical form.</summary>
    public static string ParseAddress(string text) =>
        IPEndPoint.TryParse(text, out var address) && address.Port > 0
            ? $"{address}"
            : throw CreateInvalidRequestError(text);

    public static RequestFailedException CreateInvalidRequestError(string text) => new($"Invalid Request '{text}'");
}
