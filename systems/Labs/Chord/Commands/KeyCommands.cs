using System.CommandLine;
using System.Text;
using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Client;
using Ordo.Systems.Labs.Chord.Core;

namespace Ordo.Systems.Labs.Chord.Commands;

/// <summary>The <c>ordo systems chord get</c>, <c>put</c> and <c>rm</c> commands.</summary>
internal static class KeyCommands
{
    private const string StandardInputMarker = "-";

    private static readonly UTF8Encoding StrictUtf8 = new(
        encoderShouldEmitUTF8Identifier: false,
        throwOnInvalidBytes: true
    );

    public static CliCommand CreateGet()
    {
        var key = CreateKeyArgument();
        var node = NodeAddressOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "get",
            "Prints the value of a key. Exits with code 1 if the key does not exist.",
            "ordo systems chord get Kazan",
            "ordo systems chord get 'some key' --node 127.0.0.1:5002 --json"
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

    public static CliCommand CreatePut()
    {
        var key = CreateKeyArgument();
        var text = new Argument<string>("text")
        {
            Description =
                $"The value, up to {ChordOptions.MaxTextBytes} bytes. Use '{StandardInputMarker}' to read it "
                + "from standard input.",
            HelpName = "TEXT",
        };
        var ifAbsent = new Option<bool>("--if-absent")
        {
            Description = "If the key exists, keep its value and exit with code 1.",
        };
        var node = NodeAddressOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "put",
            "Saves or replaces the value of a key. Returns after every replica has stored it.",
            "ordo systems chord put Kazan 'This is text for Kazan'",
            "ordo systems chord put notes - < notes.txt"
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
                        $"key '{keyValue}' already exists on {response.Owner.Address}. Omit --if-absent to replace it."
                    );
                }

                PrintWriteResult(parseResult.GetValue(json), "saved", keyValue, response.Owner.Address);
                return 0;
            }
        );
        return command;
    }

    public static CliCommand CreateRemove()
    {
        var key = CreateKeyArgument();
        var node = NodeAddressOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "rm",
            "Removes a key. Exits with code 1 if the key does not exist.",
            "ordo systems chord rm Kazan"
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
                    (client, token) => client.RemoveAsync(keyValue, token),
                    cancellation
                );
                if (!response.Removed)
                {
                    throw new CommandException($"key not found: '{keyValue}'.");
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
            throw new CommandException($"key not found: '{key}'.");
        }
    }

    /// <summary>Reads a value verbatim from standard input. Reading stops one byte after the size limit.</summary>
    private static async Task<string> ReadStandardInputAsync(CancellationToken cancellation)
    {
        await using var input = Console.OpenStandardInput();
        var bytes = new byte[ChordOptions.MaxTextBytes + 1];
        var read = await input.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellation);
        if (read > ChordOptions.MaxTextBytes)
        {
            throw new CommandException(
                $"the value has {read} bytes or more, but the limit is {ChordOptions.MaxTextBytes}."
            );
        }

        try
        {
            return StrictUtf8.GetString(bytes, 0, read);
        }
        catch (DecoderFallbackException)
        {
            throw new CommandException("standard input is not valid UTF-8.");
        }
    }

    private static Argument<string> CreateKeyArgument() =>
        new("key") { Description = "The key. It can be any string, including an empty one.", HelpName = "KEY" };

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
