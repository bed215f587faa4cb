using System.CommandLine;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.Primitives;

namespace Ordo.Cli.Users;

/// <summary>The options for a user's permissions, and the text form of their prefixes.</summary>
internal sealed class PermissionOptions
{
    private readonly Option<string[]> _read = CreatePrefixOption(
        "--read",
        "Let the user read the sequences, topics and locks whose names have this prefix. A path such as /app "
            + "matches that node of the tree and its descendants. The empty prefix '' matches all names and paths, "
            + "except the audit log. To allow that, use __audit."
    );

    private readonly Option<string[]> _write = CreatePrefixOption(
        "--write",
        "Let the user read, request IDs, publish messages, move consumers and acquire locks, on all names with "
            + "this prefix. TOPIC/CONSUMER allows only that consumer, and TOPIC/ all consumers of the topic. With "
            + "a path, the user can create, update and delete the nodes of that subtree."
    );

    private readonly Option<string[]> _admin = CreatePrefixOption(
        "--admin",
        "Let the user read, write, update and delete the sequences and topics whose names start with this "
            + "prefix. The empty prefix '' also allows managing members and users, and reading the audit log. "
            + "With a path, the user can read and write that subtree regardless of its ACLs."
    );

    private readonly Option<bool> _backup = new("--backup")
    {
        Description = "Let the user download backups, which contain all data. It allows no changes.",
    };

    public Option[] All => [_read, _write, _admin, _backup];

    /// <summary>Returns null if the user has given none of the options.</summary>
    public UserPermissions? Parse(ParseResult parsed) =>
        All.Any(parsed.CommandResult.Has)
            ? new UserPermissions
            {
                Read = parsed.GetValue(_read) ?? [],
                Write = parsed.GetValue(_write) ?? [],
                Admin = parsed.GetValue(_admin) ?? [],
                Backup = parsed.GetValue(_backup),
            }
            : null;

    public static string FormatPrefixes(IEnumerable<string> prefixes) =>
        string.Join(' ', prefixes.Select(FormatPrefix));

    private static Option<string[]> CreatePrefixOption(string name, string description) =>
        new(name)
        {
            Description = description,
            HelpName = "PREFIX",
            CustomParser = result => [.. result.Tokens.Select(token => ParsePrefix(token.Value))],
        };

    /// <summary>Also accepts a name prefix as <c>user list</c> prints it, with a final asterisk.</summary>
    private static string ParsePrefix(string text) => text.EndsWith('*') && !HasSlash(text) ? text[..^1] : text;

    private static bool HasSlash(string text) => text.Contains('/', StringComparison.Ordinal);

    /// <remarks>A path or consumer gets no asterisk, since it is not a prefix. /app does not match /apple.</remarks>
    private static string FormatPrefix(string prefix) =>
        LineSanitizer.Sanitize(prefix) switch
        {
            ['/', ..] path => path.Contains(' ', StringComparison.Ordinal) ? $"'{path}'" : path,
            var consumer when HasSlash(consumer) => consumer,
            var name => $"{name}*",
        };
}
