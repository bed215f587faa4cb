using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ordo.Server.Tests.Logging;

/// <summary>Tests the format of log lines, including the escaping of untrusted text.</summary>
public sealed class LogLineFormatterTests
{
    private readonly TestClock _clock = new(new DateTimeOffset(2026, 11, 21, 12, 0, 0, TimeSpan.Zero));

    [Fact]
    public void Only_framework_messages_are_prefixed_with_their_category()
    {
        Assert.Equal(
            "2026-11-21T12:00:00.000Z info: Member 2 leads.\n",
            FormatLine("Ordo.Server.Runtime.MemberHost", "Member 2 leads.")
        );
        Assert.Equal(
            "2026-11-21T12:00:00.000Z info: Microsoft.Kestrel[7] Bad request.\n",
            FormatLine("Microsoft.Kestrel", "Bad request.")
        );
    }

    [Fact]
    public void Escapes_control_characters()
    {
        Assert.EndsWith(
            ": \\u001b[31mred line two\n",
            FormatLine("Ordo.Server.Runtime.PeerLink", "\u001b[31mred\nline two"),
            StringComparison.Ordinal
        );
    }

    private string FormatLine(string category, string text)
    {
        using var output = new StringWriter { NewLine = "\n" };
        var entry = new LogEntry<string>(
            LogLevel.Information,
            category,
            new EventId(7),
            text,
            exception: null,
            static (state, _) => state
        );
        new LogLineFormatter(_clock).Write(entry, scopeProvider: null, output);
        return output.ToString();
    }
}
