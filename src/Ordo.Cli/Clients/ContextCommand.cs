using System.CommandLine;
using System.Text.Json.Nodes;
using Ordo.Cli.Clients;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo context</c>: saves the addresses and credentials of clusters under names.</summary>
internal static class ContextCommand
{
    private const string AddExample =
        "ordo context add prod --server https://ordo1:7410 --ca ca.pem --token-file token";

    public static CliCommand Create() =>
        new(
            "context",
            "Saves the addresses and credentials of clusters under names.",
            AddExample,
            "ordo context use prod"
        )
        {
            CreateAddCommand(),
            CreateUseCommand(),
            CreateListCommand(),
            CreateRemoveCommand(),
        };

    private static CliCommand CreateAddCommand()
    {
        var name = NameArgument.ForContext("The name of the new context.");
        var certificate = new Option<FileInfo>("--certificate")
        {
            Description = "The PEM file of a client certificate, as an alternative to a token.",
            HelpName = "FILE",
        };
        var key = new Option<FileInfo>("--certificate-key")
        {
            Description = "The PEM file with the certificate's private key.",
            HelpName = "FILE",
        };
        var replace = new Option<bool>("--replace")
        {
            Description = "Replace an existing context, including its token.",
        };
        var command = new CliCommand(
            "add",
            "Saves the connection options, including the token from --token-file, as a context. The first context "
                + "becomes the current one.",
            AddExample,
            "ordo context add local"
        )
        {
            name,
            certificate,
            key,
            replace,
        };
        command.SetAction(parsed =>
        {
            var added = parsed.GetRequiredValue(name);
            var context = parsed.GetConnectionOptions() with
            {
                Certificate = parsed.GetValue(certificate)?.FullName,
                CertificateKey = parsed.GetValue(key)?.FullName,
            };
            var saved = ContextFile.Update(file =>
            {
                if (file.Contexts.ContainsKey(added) && !parsed.GetValue(replace))
                {
                    throw new CommandException($"The context '{added}' exists. Use --replace to overwrite it.");
                }

                if (context.Server is null && file.Contexts.GetValueOrDefault(added)?.Server is { } server)
                {
                    throw new CommandException(
                        $"--replace keeps nothing of the old context. Also pass --server {server}.",
                        CommandException.UsageExitCode
                    );
                }

                file.Contexts[added] = context;

                // Creating a client checks the addresses and loads the certificates, but does not connect.
                ClientFactory.CreateForCommand(ConnectionResolver.Resolve(context, added, _ => null, file)).Dispose();
                return file.Contexts.Count == 1 ? file with { Current = added } : file;
            });
            var credentials = context is { Token: null, Certificate: null } ? " without credentials" : "";
            var hint =
                saved.Current == added ? "It is the current context." : $"Select it with 'ordo context use {added}'.";
            parsed.PrintResult(
                $"saved context {added} for {context.Server ?? ConnectionResolver.DefaultServers}{credentials}. {hint}",
                ToJson(saved, added)
            );
            WarnAboutOverridingVariables();
        });
        return command;
    }

    private static CliCommand CreateUseCommand()
    {
        var name = NameArgument.ForContext("The context.");
        var command = new CliCommand("use", "Selects the context for all later commands.", "ordo context use prod")
        {
            name,
        };
        command.SetAction(parsed =>
        {
            var selected = parsed.GetRequiredValue(name);
            var saved = ContextFile.Update(file => file.WithCurrent(selected));
            parsed.PrintResult($"the current context is {selected}", ToJson(saved, selected));
            WarnAboutOverridingVariables();
        });
        return command;
    }

    private static CliCommand CreateListCommand()
    {
        var command = new CliCommand("ls", "Lists the contexts, without their tokens.", "ordo context ls");
        command.Aliases.Add("list");
        command.SetAction(parsed =>
        {
            var file = ContextFile.Load();
            var contexts = file.Contexts.Keys.Order(StringComparer.Ordinal).Select(name => ToJson(file, name));
            if (parsed.WantsJson)
            {
                JsonOutput.Print(new JsonObject { ["contexts"] = new JsonArray([.. contexts]) });
                return;
            }

            var table = new TextTable("current", "name", "server", "credentials");
            foreach (var context in contexts)
            {
                table.AddRow(
                    (bool)context["current"]! ? "*" : "",
                    $"{context["name"]}",
                    $"{context["server"]}",
                    $"{context["credentials"]}"
                );
            }

            table.WriteToConsole();
            if (file.Contexts.Count == 0)
            {
                StandardError.WriteLine("There are no contexts yet. See 'ordo context add --help'.");
                return;
            }

            WarnAboutOverridingVariables();
        });
        return command;
    }

    private static CliCommand CreateRemoveCommand()
    {
        var name = NameArgument.ForContext("The context.");
        var command = new CliCommand("rm", "Removes a context and its saved token.", "ordo context rm prod") { name };
        command.SetAction(parsed =>
        {
            var removed = parsed.GetRequiredValue(name);
            ContextFile.Update(file => file.Without(removed));
            parsed.PrintResult($"removed context {removed}");
        });
        return command;
    }

    private static void WarnAboutOverridingVariables()
    {
        string[] variables =
        [
            ConnectionResolver.ContextVariable,
            ConnectionResolver.ServerVariable,
            ConnectionResolver.TokenVariable,
        ];
        foreach (var variable in variables.Where(name => Environment.GetEnvironmentVariable(name) is { Length: > 0 }))
        {
            StandardError.WriteLine($"warning: {variable} is set, and takes precedence over the current context.");
        }
    }

    private static JsonObject ToJson(ContextFile file, string name)
    {
        var context = file.Get(name);
        return new JsonObject
        {
            ["name"] = name,
            ["current"] = name == file.Current,
            ["server"] = context.Server ?? ConnectionResolver.DefaultServers,
            ["credentials"] = context switch
            {
                { Token: not null } => "token",
                { Certificate: not null } => "certificate",
                _ => "none",
            },
            ["allowInsecureToken"] = context.AllowInsecureToken ?? false,
            ["ca"] = context.Ca,
            ["timeoutMs"] = context.TimeoutMs,
        };
    }
}
