using System.CommandLine;
using System.Text.Json.Nodes;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.CommandLine;
using Ordo.Primitives;

namespace Ordo.Cli.Contexts;

/// <summary><c>ordo context</c>: saves the addresses and credentials of clusters under names.</summary>
internal static class ContextCommand
{
    private const string CreateExample =
        "ordo context create prod --server https://ordo1:7410 --ca ca.pem --token-file token";

    public static CliCommand Create() =>
        new(
            "context",
            "Saves the addresses and credentials of clusters under names.",
            CreateExample,
            "ordo context use prod"
        )
        {
            CreateNewContextCommand(),
            CreateGetCommand(),
            CreateListCommand(),
            CreateUpdateCommand(),
            CreateUseCommand(),
            CreateDeleteCommand(),
        };

    private static CliCommand CreateNewContextCommand()
    {
        var command = new CliCommand(
            "create",
            "Saves the connection options, including the token from --token-file, as a context. The first context "
                + "becomes the current one.",
            CreateExample,
            "ordo context create local"
        );
        return WithSaveAction(command, (file, name, given) =>
            file.Contexts.ContainsKey(name)
                ? throw new CommandException($"The context '{name}' exists. Change it with 'ordo context update'.")
                : given
        );
    }

    private static CliCommand CreateUpdateCommand()
    {
        var command = new CliCommand(
            "update",
            "Changes the connection options of a context. Options that you omit stay the same. If the context has a "
                + "token, a new address requires --token-file.",
            "ordo context update prod --token-file token"
        );
        return WithSaveAction(command, (file, name, given) =>
        {
            var old = file.Get(name);
            if (
                old.Token is not null
                && given.Token is null
                && ConnectionResolver.FindUnlisted(given.Server, old) is { } added
            )
            {
                throw CommandException.Usage(
                    $"The token of the context '{name}' was not saved for {added.Url}. Pass --token-file again."
                );
            }

            return new CliContext(
                given.Server ?? old.Server,
                given.Token ?? old.Token,
                given.Ca ?? old.Ca,
                given.Certificate ?? old.Certificate,
                given.CertificateKey ?? old.CertificateKey,
                given.Timeout ?? old.Timeout,
                given.AllowInsecureToken ?? old.AllowInsecureToken
            );
        });
    }

    /// <param name="choose">Gets the file, the name and the given options, and returns the context to save.</param>
    private static CliCommand WithSaveAction(
        CliCommand command,
        Func<ContextFile, string, CliContext, CliContext> choose
    )
    {
        var name = NameArgument.ForContext("The context.");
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
        command.Add(name);
        command.Add(certificate);
        command.Add(key);
        command.SetAction(parsed =>
        {
            var target = parsed.GetRequiredValue(name);
            var context = parsed.GetConnectionOptions() with
            {
                Certificate = parsed.GetValue(certificate)?.FullName,
                CertificateKey = parsed.GetValue(key)?.FullName,
            };
            var saved = ContextFile.Update(file =>
            {
                var isFirst = file.Contexts.Count == 0;
                context = choose(file, target, context);
                file.Contexts[target] = context;

                // Creating a client checks the addresses and loads the certificates, but does not connect.
                ClientFactory.CreateForCommand(ConnectionResolver.Resolve(context, target, _ => null, file)).Dispose();
                return isFirst ? file with { Current = target } : file;
            });
            var server = context.Server ?? ConnectionResolver.DefaultServers;
            var credentials = context is { Token: null, Certificate: null } ? " without credentials" : "";
            var hint =
                saved.Current == target
                    ? "It is the current context."
                    : $"Select it with {ShellCommand.Mention($"ordo context use {target}")}.";
            parsed.PrintResult($"saved context {target} for {server}{credentials}. {hint}", ToJson(saved, target));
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

    private static CliCommand CreateGetCommand()
    {
        var name = NameArgument.ForContext("The context.");
        var command = new CliCommand("get", "Shows a context, without its token.", "ordo context get prod") { name };
        command.SetAction(parsed =>
        {
            var context = ToJson(ContextFile.Load(), parsed.GetRequiredValue(name));
            var lines = context.Select(field => $"{field.Key}: {field.Value ?? "none"}");
            parsed.PrintResult(string.Join(Environment.NewLine, lines), context);
        });
        return command;
    }

    private static CliCommand CreateListCommand()
    {
        var command = new CliCommand("list", "Lists the contexts, without their tokens.", "ordo context list");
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
                StandardError.WriteLine("There are no contexts yet. See 'ordo context create --help'.");
                return;
            }

            WarnAboutOverridingVariables();
        });
        return command;
    }

    private static CliCommand CreateDeleteCommand()
    {
        var name = NameArgument.ForContext("The context.");
        var command = new CliCommand("delete", "Deletes a context and its saved token.", "ordo context delete prod")
        {
            name,
        };
        command.SetAction(parsed =>
        {
            var deleted = parsed.GetRequiredValue(name);
            ContextFile.Update(file => file.Without(deleted));
            parsed.PrintResult($"deleted context {deleted}");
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
            ConnectionResolver.TokenFileVariable,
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
            ["timeout"] = JsonOutput.FormatDuration(context.Timeout),
        };
    }
}
