using System.CommandLine;
using System.Text.Json.Nodes;
using Ordo.Cli.Commands;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Cli.Certificates;

/// <summary><c>ordo certs create</c>: issues a certificate from a private CA.</summary>
internal static class CertsCommand
{
    private const string UserExample = "ordo certs create --out prod --user shop";

    public static CliCommand Create() =>
        new("certs", "Creates TLS certificates.", UserExample) { CreateIssueCommand() };

    private static CliCommand CreateIssueCommand()
    {
        var directory = new Option<string>("--out")
        {
            Description = "The output directory. If it contains a CA, that CA is reused.",
            HelpName = "DIR",
            DefaultValueFactory = _ => "./ordo-certs",
        };
        var hosts = new Option<string[]>("--host")
        {
            Description =
                "A host name or IP address of the member to include in its certificate. The certificate "
                + "always includes localhost. Can be repeated.",
            HelpName = "NAME",
            AllowMultipleArgumentsPerToken = true,
        };
        var user = new Option<string?>("--user")
        {
            Description =
                "Create a client certificate for this user instead of a member certificate. A client "
                + "certificate cannot authenticate a member.",
            HelpName = "USER",
        };
        var command = new CliCommand(
            "create",
            "Issues a certificate for a member or a user. To set up machines, use 'ordo cluster configure' instead.",
            UserExample,
            "ordo certs create --host '*.ordo.example' --host 10.0.0.1"
        )
        {
            directory,
            hosts,
            user,
        };
        command.SetAction(parsed =>
            Issue(
                parsed,
                Path.GetFullPath(parsed.GetRequiredValue(directory)),
                parsed.GetValue(user),
                parsed.GetValue(hosts) ?? []
            )
        );
        return command;
    }

    private static void Issue(ParseResult parsed, string directory, string? user, string[] hosts)
    {
        Validate(user, hosts);
        var ca = new CertificateAuthority(directory);
        var path = Path.Combine(directory, user is null ? "member" : GetFileName(user));
        if (user is null)
        {
            ca.IssueForMember(path, "member", hosts);
        }
        else
        {
            ca.IssueForUser(path, user);
        }

        var files = new JsonObject
        {
            ["certificate"] = $"{path}.pem",
            ["key"] = $"{path}.key",
            ["ca"] = ca.CertificatePath,
        };
        var advice = user is null
            ? $"for a member, add this to its ordo.json: \"tls\": {files.ToJsonString()}"
            : "for the CLI: "
                + ShellCommand.Format(
                    $"export ORDO_CERTIFICATE={path}.pem ORDO_CERTIFICATE_KEY={path}.key ORDO_CA={ca.CertificatePath}"
                );
        parsed.PrintResult(
            $"created {path}.pem and {path}.key, signed by the CA in {directory}{Environment.NewLine}{advice}",
            files
        );
    }

    /// <remarks>
    /// Windows allows no colon in a file name. Some file systems ignore case, so the user CA would overwrite the CA.
    /// No user name contains the characters that are used instead.
    /// </remarks>
    private static string GetFileName(string user) =>
        user.ToLowerInvariant() is "ca" or "member" ? $"user@{user}" : user.Replace(':', '+');

    private static void Validate(string? user, string[] hosts)
    {
        if (user is not null && ResourceNameRules.Validate(user, "user") is { } error)
        {
            throw CommandException.Usage($"Invalid name '{user}'. {error}");
        }

        foreach (var host in hosts)
        {
            if (Uri.CheckHostName(host is ['*', '.', .. var domain] ? domain : host) == UriHostNameType.Unknown)
            {
                throw CommandException.Usage($"--host must be a name or an address, without a port, not '{host}'.");
            }
        }
    }
}
