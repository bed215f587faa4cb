using System.CommandLine;
using System.CommandLine.Parsing;
using Ordo.CommandLine;
using Ordo.Workers.Core.Arithmetic;
using Ordo.Workers.Tcp;

namespace Ordo.Workers.Commands;

/// <summary>Implements <c>ordo work tcp-client HOST:PORT</c>, which asks a server whether numbers are prime.</summary>
internal static class TcpPrimeClientCommand
{
    public static CliCommand Create()
    {
        var server = CliOptions.AddressArgument("server", "The address of the server.");
        var numbers = new Argument<IReadOnlyList<long>>("numbers")
        {
            Description = "The numbers to test. The default is a list of twelve sample numbers.",
            HelpName = "N…",
            Arity = ArgumentArity.ZeroOrMore,
            CustomParser = ParseNumbers,
        };
        var timeout = ResponseTimeoutOption.Create();
        var command = new CliCommand(
            "tcp-client",
            "Send numbers to a TCP prime server and print the results. "
                + "The exit code is 1 if the server is unreachable, disconnects or does not respond in time.",
            "ordo work tcp-client 127.0.0.1:7700",
            "ordo work tcp-client 127.0.0.1:7700 2 10 9223372036854775783"
        )
        {
            server,
            numbers,
            timeout,
        };
        command.SetAction(
            async (parseResult, _) =>
            {
                var numbersToTest = parseResult.GetValue(numbers) is { Count: > 0 } specified
                    ? specified
                    : PrimeClient.DefaultNumbers;
                return await PrimeClient.RunAsync(
                    parseResult.GetRequiredValue(server),
                    numbersToTest,
                    parseResult.InvocationConfiguration.Output,
                    parseResult.GetValue(timeout) ?? ResponseTimeoutOption.Default
                )
                    ? 0
                    : CommandException.FailureExitCode;
            }
        );
        return command;
    }

    private static List<long> ParseNumbers(ArgumentResult result)
    {
        var numbers = new List<long>();
        foreach (var token in result.Tokens)
        {
            if (IntegerParser.TryParse(token.Value, out long number))
            {
                numbers.Add(number);
            }
            else
            {
                result.AddError($"Each number must be a signed 64-bit integer, not '{token.Value}'");
            }
        }

        return numbers;
    }
}
