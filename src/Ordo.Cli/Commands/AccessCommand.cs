using System.CommandLine;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Ordo.Cli.Api;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo access</c>: who may do what.</summary>
internal static class AccessCommand
{
    private static readonly string[] PermissionNames = ["read", "write", "admin"];

    public static CliCommand Create() =>
        new("access", "Says who may do what. While there are no users, everybody may do everything.", "ordo access ls")
        {
            CreateListCommand(),
            CreateGrantCommand(),
            CreateRevokeCommand(),
        };

    private static CliCommand CreateListCommand()
    {
        var servers = ServerOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand("ls", "Lists the users and their rights.", "ordo access ls") { servers, json };
        command.SetAction(parsed =>
        {
            var response = parsed.CreateApiClient(servers).Send(new ApiRequest("GET", "/v1/access"));
            if (parsed.GetValue(json))
            {
                Console.Out.WriteLine(response.GetRawText());
                return;
            }

            var table = new TextTable(["user", .. PermissionNames, "token", "quota"]);
            foreach (var user in response.GetArrayItems("users"))
            {
                table.AddRow([
                    user.GetPropertyDisplayText("name"),
                    .. PermissionNames.Select(permission =>
                        string.Join(' ', user.GetArrayItems(permission).Select(prefix => $"{prefix}*"))
                    ),
                    user.GetPropertyDisplayText("hasToken") == "True" ? "yes" : "no",
                    $"{user.GetPropertyDisplayText("quotaPercent")}%",
                ]);
            }

            table.WriteToConsole();
        });
        return command;
    }

    private static CliCommand CreateGrantCommand()
    {
        var servers = ServerOption.Create();
        var name = NameArgument.ForUser("The user; whoever shows a certificate with this name is it, too.");
        var permissionOptions = PermissionNames
            .Select(permission => new Option<string[]>($"--{permission}")
            {
                Description = permission switch
                {
                    "read" => "Look at sequences and topics whose names begin so; '' for all.",
                    "write" => "Also take ids and publish.",
                    _ => "Also create, change and remove; on all also change members and users.",
                },
                HelpName = "PREFIX",
            })
            .ToArray();
        var keepToken = new Option<bool>("--keep-token")
        {
            Description = "Change the rights only; else the user gets a new token, which is printed once.",
        };
        var quota = CliOptions.IntegerOption(
            "--quota",
            "The percentage of each cluster quota that the user may use. Without it, the share stays as it is: at first 25, or 100 for a cluster admin.",
            1,
            100
        );
        var command = new CliCommand(
            "grant",
            "Gives a user rights instead of those it had, and a token.",
            "ordo access grant boss --admin ''",
            "ordo access grant shop --write shop. --read ''"
        )
        {
            name,
            keepToken,
            quota,
            servers,
        };
        foreach (var permission in permissionOptions)
        {
            command.Add(permission);
        }

        command.SetAction(parsed =>
        {
            if (permissionOptions.All(permission => parsed.GetValue(permission) is null or []))
            {
                throw new CommandException(
                    "No permission was given. List all that the user should have with --read, --write or --admin, because they replace the current ones.",
                    CommandException.UsageExitCode
                );
            }

            var token = parsed.GetValue(keepToken)
                ? null
                : $"ordo-{Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(20))}";
            var body = PermissionNames
                .Zip(permissionOptions)
                .ToDictionary(
                    permission => permission.First,
                    permission => (object)(parsed.GetValue(permission.Second) ?? [])
                );
            if (token is not null)
            {
                body["tokenSha256"] = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)));
            }

            if (parsed.GetValue(quota) is > 0 and var percent)
            {
                body["quotaPercent"] = percent;
            }

            parsed
                .CreateApiClient(servers)
                .Send(
                    new ApiRequest("PUT", $"/v1/access/{parsed.GetRequiredValue(name)}")
                    {
                        Body = JsonSerializer.Serialize(body),
                    }
                );
            if (token is not null)
            {
                StandardError.WriteLine(
                    $"the token of {parsed.GetRequiredValue(name)}, shown this once; give it as ORDO_TOKEN, or Ordo:Token in a program:"
                );
                Console.Out.WriteLine(token);
            }
        });
        return command;
    }

    private static CliCommand CreateRevokeCommand()
    {
        var servers = ServerOption.Create();
        var name = NameArgument.ForUser("The user.");
        var command = new CliCommand("revoke", "Takes all rights from a user.", "ordo access revoke shop")
        {
            name,
            servers,
        };
        command.SetAction(parsed =>
        {
            parsed
                .CreateApiClient(servers)
                .Send(new ApiRequest("DELETE", $"/v1/access/{parsed.GetRequiredValue(name)}"));
            Console.Out.WriteLine($"{parsed.GetRequiredValue(name)} has no rights any more");
        });
        return command;
    }
}
