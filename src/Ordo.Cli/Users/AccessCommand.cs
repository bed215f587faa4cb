using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Primitives;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo access</c>: manages users and their permissions.</summary>
internal static partial class AccessCommand
{
    public static CliCommand Create() =>
        new(
            "access",
            "Manages users and permissions. If the cluster has no users, every client has full access.",
            "ordo access ls"
        )
        {
            CreateWhoAmICommand(),
            CreateListCommand(),
            CreateGrantCommand(),
            CreateRevokeCommand(),
        };

    private static CliCommand CreateListCommand()
    {
        var command = new CliCommand("ls", "Lists the users and their permissions.", "ordo access ls");
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var users = await client.Admin.ListUsersAsync();
            if (parsed.WantsJson)
            {
                JsonOutput.Print(new UserListJson([.. users.Select(ToJson)]), AccessJsonContext.Default.UserListJson);
                return;
            }

            PrintTable(users);
        });
        return command;
    }

    private static CliCommand CreateWhoAmICommand()
    {
        var command = new CliCommand("whoami", "Shows your own user and permissions.", "ordo access whoami");
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            if (await client.Admin.GetCurrentUserAsync() is not { } user)
            {
                parsed.PrintResult(
                    "the cluster has no users, so every client has full access",
                    new() { ["user"] = null }
                );
            }
            else if (parsed.WantsJson)
            {
                JsonOutput.Print(new CurrentUserJson(ToJson(user)), AccessJsonContext.Default.CurrentUserJson);
            }
            else
            {
                PrintTable([user]);
            }
        });
        return command;
    }

    private static void PrintTable(IEnumerable<UserInfo> users)
    {
        var table = new TextTable("user", "read", "write", "admin", "token", "quota");
        foreach (var user in users)
        {
            table.AddRow(
                user.Name,
                FormatPrefixes(user.Permissions.Read),
                FormatPrefixes(user.Permissions.Write),
                FormatPrefixes(user.Permissions.Admin),
                user.HasToken ? "yes" : "no",
                $"{user.QuotaPercent}%"
            );
        }

        table.WriteToConsole();
    }

    private static CliCommand CreateGrantCommand()
    {
        var name = NameArgument.ForUser(
            "The user name. The user authenticates with a token, or with a client certificate that was "
                + "issued for this name."
        );
        var read = CreatePrefixOption(
            "--read",
            "Let the user read the sequences, topics and locks whose names have this prefix. A path such as /app "
                + "matches that node of the tree and its descendants. The empty prefix '' matches all names and paths."
        );
        var write = CreatePrefixOption(
            "--write",
            "Let the user read, request IDs, publish messages, move consumers and acquire locks, on all names with "
                + "this prefix. TOPIC/CONSUMER allows only that consumer, and TOPIC/ all consumers of the topic. With "
                + "a path, the user can create, change and remove the nodes of that subtree."
        );
        var admin = CreatePrefixOption(
            "--admin",
            "Let the user read, write, change and remove the sequences and topics whose names start with this "
                + "prefix. The empty prefix '' also allows managing members and users. With a path, the user can "
                + "read and write that subtree regardless of its ACLs."
        );
        var keepToken = new Option<bool>("--keep-token")
        {
            Description =
                "Keep the user's current token. By default, the user gets a new token, which is printed " + "once.",
        };
        var quota = CliOptions.IntegerOption(
            "--quota",
            "Limit the user to this percentage of the memory budget and of each maximum count. A new user has 100, "
                + "which means no limit of its own. Without a permission option, only this limit is changed, and the "
                + "user keeps the current permissions and token.",
            1,
            100
        );
        var command = new CliCommand(
            "grant",
            "Creates a user or replaces the user's permissions, and prints a new token.",
            "ordo access grant boss --admin ''",
            "ordo access grant shop --write shop. --read ''",
            "ordo access grant billing --read orders --write orders/billing",
            "ordo access grant app --write /app",
            "ordo access grant shop --quota 30"
        )
        {
            name,
            keepToken,
            quota,
            read,
            write,
            admin,
        };
        command.SetAction(async parsed =>
        {
            var permissions = new UserPermissions
            {
                Read = parsed.GetValue(read) ?? [],
                Write = parsed.GetValue(write) ?? [],
                Admin = parsed.GetValue(admin) ?? [],
            };
            var quotaPercent = (int?)parsed.GetValue(quota);
            var keepsPermissions = permissions is { Read: [], Write: [], Admin: [] };
            if (keepsPermissions && quotaPercent is null)
            {
                throw new CommandException(
                    "No permission was given. This command replaces the user's current permissions. Use --read, "
                        + "--write or --admin to list all permissions that the user should have.",
                    CommandException.UsageExitCode
                );
            }

            var user = parsed.GetRequiredValue(name);
            var token = keepsPermissions || parsed.GetValue(keepToken) ? null : OrdoAdmin.GenerateToken();
            var result = new JsonObject { ["name"] = user, ["token"] = token };
            using var client = await parsed.ConnectAsync();
            if (keepsPermissions)
            {
                permissions = await GetPermissionsAsync(client, user);
            }

            try
            {
                await client.Admin.GrantAsync(user, permissions, token, quotaPercent);
            }
            catch (OrdoOutcomeUnknownException) when (token is not null)
            {
                // If the grant took effect, the old token is no longer valid. Print the new token despite the error,
                // because losing it could lock out the only admin.
                StandardError.WriteLine(
                    "It is unknown whether the change took effect. If it did, only this new token works "
                        + $"for {user}, so save it:"
                );
                parsed.PrintResult(token, result);
                throw;
            }

            if (parsed.WantsJson)
            {
                JsonOutput.Print(result);
            }
            else if (token is not null)
            {
                StandardError.WriteLine(
                    $"The token of {user} is shown only once. Put it in the environment variable ORDO_TOKEN "
                        + "for the CLI, or in the setting Ordo:Token for an application:"
                );
                Console.Out.WriteLine(token);
            }
        });
        return command;
    }

    private static async Task<UserPermissions> GetPermissionsAsync(OrdoClient client, string name)
    {
        var users = await client.Admin.ListUsersAsync();
        return users.FirstOrDefault(user => user.Name == name)?.Permissions
            ?? throw new CommandException(
                $"There is no user '{name}'. To create the user, add --read, --write or --admin."
            );
    }

    private static CliCommand CreateRevokeCommand()
    {
        var name = NameArgument.ForUser("The user.");
        var command = new CliCommand(
            "revoke",
            "Removes a user, with the user's token and permissions.",
            "ordo access revoke shop"
        )
        {
            name,
        };
        command.SetAction(async parsed =>
        {
            var user = parsed.GetRequiredValue(name);
            using var client = await parsed.ConnectAsync();
            await client.Admin.RevokeAsync(user);
            parsed.PrintResult($"removed user {user}");
        });
        return command;
    }

    private static Option<string[]> CreatePrefixOption(string name, string description) =>
        new(name)
        {
            Description = description,
            HelpName = "PREFIX",
            CustomParser = result => [.. result.Tokens.Select(token => ParsePrefix(token.Value))],
        };

    /// <summary>Also accepts a name prefix as <c>access ls</c> prints it, with a final asterisk.</summary>
    private static string ParsePrefix(string text) => text.EndsWith('*') && !HasSlash(text) ? text[..^1] : text;

    private static bool HasSlash(string text) => text.Contains('/', StringComparison.Ordinal);

    private static string FormatPrefixes(IEnumerable<string> prefixes) =>
        string.Join(' ', prefixes.Select(FormatPrefix));

    /// <remarks>A path or consumer gets no asterisk, since it is not a prefix. /app does not match /apple.</remarks>
    private static string FormatPrefix(string prefix) =>
        LineSanitizer.Sanitize(prefix) switch
        {
            ['/', ..] path => path.Contains(' ', StringComparison.Ordinal) ? $"'{path}'" : path,
            var consumer when HasSlash(consumer) => consumer,
            var name => $"{name}*",
        };

    private static UserJson ToJson(UserInfo user) =>
        new(
            user.Name,
            user.HasToken,
            user.Permissions.Read,
            user.Permissions.Write,
            user.Permissions.Admin,
            user.QuotaPercent
        );

    private sealed record CurrentUserJson(UserJson User);

    private sealed record UserListJson(IReadOnlyList<UserJson> Users);

    private sealed record UserJson(
        string Name,
        bool HasToken,
        IReadOnlyList<string> Read,
        IReadOnlyList<string> Write,
        IReadOnlyList<string> Admin,
        int QuotaPercent
    );

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(CurrentUserJson))]
    [JsonSerializable(typeof(UserListJson))]
    private sealed partial class AccessJsonContext : JsonSerializerContext;
}
