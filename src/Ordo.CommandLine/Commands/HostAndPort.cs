using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Ordo.CommandLine;

/// <summary>A network address, written as <c>host:port</c>. An IPv6 host is enclosed in brackets.</summary>
/// <param name="Port">1 to 65535.</param>
public sealed record HostAndPort(string Host, int Port)
{
    /// <summary>The longest host name (RFC 1035, §2.3.4).</summary>
    public const int MaxHostLength = 255;

    public const int MaxPort = 65535;

    public Uri ToUri() => new($"http://{this}");

    public static bool TryParse(string text, [NotNullWhen(true)] out HostAndPort? address)
    {
        address = null;
        var colon = text.LastIndexOf(':');
        return colon > 0 && TryCreate(text[..colon], text[(colon + 1)..], out address, out _);
    }

    public static bool TryCreate(
        string host,
        string port,
        [NotNullWhen(true)] out HostAndPort? address,
        [NotNullWhen(false)] out string? error
    )
    {
        address = null;
        if (host.Length is 0 or > MaxHostLength || Uri.CheckHostName(host) == UriHostNameType.Unknown)
        {
            error = $"The host must be a name or an IP address of 1 to {MaxHostLength} characters.";
            return false;
        }

        if (
            !int.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            || number is < 1 or > MaxPort
        )
        {
            error = $"The port must be a number from 1 to {MaxPort}.";
            return false;
        }

        address = new HostAndPort(host.TrimStart('[').TrimEnd(']'), number);
        error = Uri.TryCreate($"http://{address}", UriKind.Absolute, out _)
            ? null
            : $"The host '{host}' is not a valid host name or IP address.";
        return error is null;
    }

    public override string ToString() =>
        Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}
