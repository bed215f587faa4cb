using System.CommandLine;
using System.CommandLine.Parsing;
using Ordo.CommandLine;
using Ordo.Workers.Core.Arithmetic;
using Ordo.Workers.Tcp;

namespace Ordo.Workers.Commands;

/// <summary><c>ordo work tcp-client HOST:PORT</c>: asks a prime server.</summary>
internal static class TcpPrimeClientCommand
{
    public static CliCommand Create()
    {
        var server = CliOptions.AddressArgument("server", "The server that is asked.");
        var numbers = new Argument<IReadOnlyList<long>>("numbers")
        {
            Description = "What to ask about; without any, the twelve numbers of the published client.",
            HelpName = "N…",
            Arity = ArgumentArity.ZeroOrMore,
            CustomParser = ParseNumbers,
        };
        var command = new CliCommand(
            "tcp-client",
            "Asks a server of primes over TCP, of ours or of another implementation, about numbers one after the other. Exit code 1 when the server is not there or leaves.",
            "ordo work tcp-client 127.0.0.1:7700",
            "ordo work tcp-client 127.0.0.1:7700 2 10 9223372036854775783"
        )
        {
            server,
            numbers,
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
                    parseResult.InvocationConfiguration.Output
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
                result.AddError($"a number must be a whole one of 64 bit, not '{token.Value}'");
            }
        }

        return numbers;
    }
}
