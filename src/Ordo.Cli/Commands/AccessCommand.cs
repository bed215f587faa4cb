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
    private static readonly string[] Rights = ["read", "take", "admin"];

    public static Verb Create() =>
        new("access", "Says who may do what. While there are no users, everybody may do everything.", "ordo access ls")
        {
            CreateList(),
            CreateGrant(),
            CreateRevoke(),
        };

    private static Verb CreateList()
    {
        var servers = ServerOption.Create();
        var json = VerbOptions.Json();
        var verb = new Verb("ls", "Lists the users and their rights.", "ordo access ls") { servers, json };
        verb.SetAction(parsed =>
        {
            var answer = parsed.Client(servers).Send(new ApiRequest("GET", "/v1/access"));
            if (parsed.GetValue(json))
            {
                Console.Out.WriteLine(answer.GetRawText());
                return;
            }

            var table = new TextTable(["user", .. Rights, "token", "quota"]);
            foreach (var user in answer.List("users"))
            {
                table.Add([
                    user.Text("name"),
                    .. Rights.Select(right => string.Join(' ', user.List(right).Select(prefix => $"{prefix}*"))),
                    user.Text("hasToken") == "True" ? "yes" : "no",
                    $"{user.Text("quotaPercent")}%",
                ]);
            }

            table.Write();
        });
        return verb;
    }

    private static Verb CreateGrant()
    {
        var servers = ServerOption.Create();
        var name = NameArgument.OfUser("The user; whoever shows a certificate with this name is it, too.");
        var rights = Rights
            .Select(right => new Option<string[]>($"--{right}")
            {
                Description = right switch
                {
                    "read" => "Look at sequences and topics whose names begin so; '' for all.",
                    "take" => "Also take ids and publish.",
                    _ => "Also create, change and remove; on all also change members and users.",
                },
                HelpName = "PREFIX",
            })
            .ToArray();
        var keeps = new Option<bool>("--keep-token")
        {
            Description = "Change the rights only; else the user gets a new token, which is printed once.",
        };
        var quota = VerbOptions.Number(
            "--quota",
            "The percentage of each cluster quota that the user may use. Without it, the share stays as it is: at first 25, or 100 for a cluster admin.",
            1,
            100
        );
        var verb = new Verb(
            "grant",
            "Gives a user rights instead of those it had, and a token.",
            "ordo access grant boss --admin ''",
            "ordo access grant shop --take shop. --read ''"
        )
        {
            name,
            keeps,
            quota,
            servers,
        };
        foreach (var right in rights)
        {
            verb.Add(right);
        }

        verb.SetAction(parsed =>
        {
            if (rights.All(right => parsed.GetValue(right) is null or []))
            {
                throw new CommandException(
                    "No permission was given. List all that the user should have with --read, --take or --admin, because they replace the current ones.",
                    CommandException.Usage
                );
            }

            var token = parsed.GetValue(keeps)
                ? null
                : $"ordo-{Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(20))}";
            var body = Rights
                .Zip(rights)
                .ToDictionary(right => right.First, right => (object)(parsed.GetValue(right.Second) ?? []));
            if (token is not null)
            {
                body["tokenSha256"] = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)));
            }

            if (parsed.GetValue(quota) is > 0 and var percent)
            {
                body["quotaPercent"] = percent;
            }

            parsed
                .Client(servers)
                .Send(
                    new ApiRequest("PUT", $"/v1/access/{parsed.GetRequiredValue(name)}")
                    {
                        Body = JsonSerializer.Serialize(body),
                    }
                );
            if (token is not null)
            {
                ErrorLine.Tell(
                    $"the token of {parsed.GetRequiredValue(name)}, shown this once; give it as ORDO_TOKEN, or Ordo:Token in a program:"
                );
                Console.Out.WriteLine(token);
            }
        });
        return verb;
    }

    private static Verb CreateRevoke()
    {
        var servers = ServerOption.Create();
        var name = NameArgument.OfUser("The user.");
        var verb = new Verb("revoke", "Takes all rights from a user.", "ordo access revoke shop") { name, servers };
        verb.SetAction(parsed =>
        {
            parsed.Client(servers).Send(new ApiRequest("DELETE", $"/v1/access/{parsed.GetRequiredValue(name)}"));
            Console.Out.WriteLine($"{parsed.GetRequiredValue(name)} has no rights any more");
        });
        return verb;
    }
}
