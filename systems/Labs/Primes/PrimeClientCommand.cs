using System.CommandLine;
using System.CommandLine.Parsing;
using Ordo.CommandLine;
using Ordo.Systems.Shared;
using Ordo.Systems.Shared.Core.Arithmetic;

namespace Ordo.Systems.Labs.Primes;

/// <summary>The command <c>ordo systems primes client</c>.</summary>
internal static class PrimeClientCommand
{
    public static CliCommand Create()
    {
        var server = CliOptions.AddressArgument("server", "The address of the server.");
        var numbers = new Argument<IReadOnlyList<long>>("numbers")
        {
            Description = "The numbers to test. The default is the document's list.",
            HelpName = "N…",
            Arity = ArgumentArity.ZeroOrMore,
            CustomParser = ParseNumbers,
        };
        var timeout = ResponseTimeoutOption.Create();
        var command = new CliCommand(
            "client",
            "Sends numbers to the server and prints the results. "
                + "The exit code is 1 if the server is unreachable, disconnects or does not respond in time.",
            "ordo systems primes client 127.0.0.1:5555",
            "ordo systems primes client 127.0.0.1:5555 2 10 9223372036854775783"
        )
        {
            server,
            numbers,
            timeout,
        };
        command.SetAction(
            async (parseResult, cancellation) =>
            {
                var numbersToTest = parseResult.GetValue(numbers) is { Count: > 0 } specified
                    ? specified
                    : PrimeClient.DefaultNumbers;
                return await PrimeClient.RunAsync(
                    parseResult.GetRequiredValue(server),
                    numbersToTest,
                    parseResult.InvocationConfiguration.Output,
                    parseResult.GetValue(timeout) ?? ResponseTimeoutOption.Default,
                    cancellation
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
