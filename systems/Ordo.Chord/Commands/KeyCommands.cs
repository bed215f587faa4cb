using System.CommandLine;
using System.Text;
using Grpc.Core;
using Ordo.Chord.Client;
using Ordo.Chord.Core;
using Ordo.CommandLine;

namespace Ordo.Chord.Commands;

/// <summary><c>ordo chord get|put|rm</c>: a key and its text, for scripts.</summary>
internal static class KeyCommands
{
    private const string StandardInputMarker = "-";

    private static readonly UTF8Encoding StrictUtf8 = new(
        encoderShouldEmitUTF8Identifier: false,
        throwOnInvalidBytes: true
    );

    /// <summary><c>ordo chord get KEY</c>.</summary>
    public static CliCommand CreateGet()
    {
        var key = CreateKeyArgument();
        var node = NodeAddressOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "get",
            "Prints the text under a key; exit code 1 when there is none.",
            "ordo chord get Kazan",
            "ordo chord get 'some key' --node 127.0.0.1:7520 --json"
        )
        {
            key,
            node,
            json,
        };
        command.SetAction(
            async (parseResult, cancellation) =>
            {
                var keyValue = parseResult.GetRequiredValue(key);
                var response = await parseResult.CallNodeAsync(
                    node,
                    (client, token) => GetAsync(client, keyValue, token),
                    cancellation
                );
                if (parseResult.GetValue(json))
                {
                    Console.Out.WriteLine(
                        JsonText.Serialize(
                            new
                            {
                                key = keyValue,
                                text = response.Text,
                                node = response.Owner.Address,
                            }
                        )
                    );
                }
                else
                {
                    Console.Out.WriteLine(response.Text);
                }

                return 0;
            }
        );
        return command;
    }

    /// <summary><c>ordo chord put KEY TEXT</c>.</summary>
    public static CliCommand CreatePut()
    {
        var key = CreateKeyArgument();
        var text = new Argument<string>("text")
        {
            Description =
                $"The text, up to {ChordOptions.MaxTextBytes} bytes; '{StandardInputMarker}' reads it from the standard input.",
            HelpName = "TEXT",
        };
        var ifAbsent = new Option<bool>("--if-absent")
        {
            Description = "Leave a key alone that has a text; exit code 1 then.",
        };
        var node = NodeAddressOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "put",
            "Saves a text under a key, over the one that is there. It is acknowledged once every node that is to hold it has it.",
            "ordo chord put Kazan 'This is text for Kazan'",
            "ordo chord put notes - < notes.txt"
        )
        {
            key,
            text,
            ifAbsent,
            node,
            json,
        };
        command.SetAction(
            async (parseResult, cancellation) =>
            {
                var keyValue = parseResult.GetRequiredValue(key);
                var textArgument = parseResult.GetRequiredValue(text);
                var value =
                    textArgument == StandardInputMarker ? await ReadStandardInputAsync(cancellation) : textArgument;
                var response = await parseResult.CallNodeAsync(
                    node,
                    (client, token) => client.PutAsync(keyValue, value, parseResult.GetValue(ifAbsent), token),
                    cancellation
                );
                if (!response.Saved)
                {
                    throw new CommandException(
                        $"'{keyValue}' has a text already, on {response.Owner.Address}: nothing was changed."
                    );
                }

                PrintWriteResult(parseResult.GetValue(json), "saved", keyValue, response.Owner.Address);
                return 0;
            }
        );
        return command;
    }

    /// <summary><c>ordo chord rm KEY</c>.</summary>
    public static CliCommand CreateRemove()
    {
        var key = CreateKeyArgument();
        var node = NodeAddressOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand("rm", "Removes a key; exit code 1 when it has no text.", "ordo chord rm Kazan")
        {
            key,
            node,
            json,
        };
        command.SetAction(
            async (parseResult, cancellation) =>
            {
                var keyValue = parseResult.GetRequiredValue(key);
                var response = await parseResult.CallNodeAsync(
                    node,
                    (client, token) => client.RemoveAsync(keyValue, token),
                    cancellation
                );
                if (!response.Removed)
                {
                    throw new CommandException($"there is no text under '{keyValue}'.");
                }

                PrintWriteResult(parseResult.GetValue(json), "removed", keyValue, response.Owner.Address);
                return 0;
            }
        );
        return command;
    }

    private static async Task<V1.GetReply> GetAsync(RingClient client, string key, CancellationToken cancellation)
    {
        try
        {
            return await client.GetAsync(key, cancellation);
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.NotFound)
        {
            throw new CommandException($"there is no text under '{key}'.");
        }
    }

    /// <summary>
    /// The text on the standard input, to the letter; of one that is too long no more is read than shows it.
    /// </summary>
    private static async Task<string> ReadStandardInputAsync(CancellationToken cancellation)
    {
        await using var input = Console.OpenStandardInput();
        var bytes = new byte[ChordOptions.MaxTextBytes + 1];
        var read = await input.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellation);
        if (read > ChordOptions.MaxTextBytes)
        {
            throw new CommandException($"the text has {read} bytes or more, allowed are {ChordOptions.MaxTextBytes}.");
        }

        try
        {
            return StrictUtf8.GetString(bytes, 0, read);
        }
        catch (DecoderFallbackException)
        {
            throw new CommandException("the text on the standard input is no UTF-8.");
        }
    }

    private static Argument<string> CreateKeyArgument() =>
        new("key") { Description = "Any text, the empty one included.", HelpName = "KEY" };

    private static void PrintWriteResult(bool json, string action, string key, string address)
    {
        if (json)
        {
            Console.Out.WriteLine(
                JsonText.Serialize(
                    new
                    {
                        key,
                        action,
                        node = address,
                    }
                )
            );
        }
        else
        {
            Console.Out.WriteLine($"{action} on {address}");
        }
    }
}
