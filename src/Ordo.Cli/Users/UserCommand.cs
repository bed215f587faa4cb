using System.CommandLine;
using System.Text.Json.Nodes;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Users;

/// <summary><c>ordo user</c>: manages users and their permissions.</summary>
internal static class UserCommand
{
    public static CliCommand Create() =>
        new(
            "user",
            "Manages users and permissions. If the cluster has no users, every client has full access.",
            "ordo user list"
        )
        {
            CreateWhoAmICommand(),
            CreateListCommand(),
            CreateGetCommand(),
            CreateNewUserCommand(),
            CreateUpdateCommand(),
            CreateIdentityCommand(
                "bind",
                "Lets the JSON Web Tokens that have a value in a claim sign in as a user. Warns if the member cannot "
                    + "fetch the keys of the issuer.",
                identity => new UserUpdate { Bind = identity }
            ),
            CreateIdentityCommand(
                "unbind",
                "Removes an identity from a user. Its tokens are rejected at once.",
                identity => new UserUpdate { Unbind = identity }
            ),
            CreateDeleteCommand(),
        };

    private static CliCommand CreateListCommand()
    {
        var command = new CliCommand("list", "Lists the users and their permissions.", "ordo user list");
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var users = await client.Admin.ListUsersAsync().ToListAsync();
            parsed.PrintResult(
                ToTable(users),
                new Proto.ListUsersResponse { Users = { users.Select(ProtoMapper.ToProto) } }
            );
        });
        return command;
    }

    private static CliCommand CreateWhoAmICommand()
    {
        var command = new CliCommand("whoami", "Shows your own user and permissions.", "ordo user whoami");
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            if (await client.Admin.GetCurrentUserAsync() is not { } user)
            {
                parsed.PrintResult(
                    "the cluster has no users, so every client has full access",
                    new Proto.GetCurrentUserResponse()
                );
            }
            else
            {
                parsed.PrintResult(ToTable([user]), new Proto.GetCurrentUserResponse { User = user.ToProto() });
            }
        });
        return command;
    }

    private static CliCommand CreateGetCommand()
    {
        var name = NameArgument.ForUser("The user.");
        var command = new CliCommand("get", "Shows a user and its permissions.", "ordo user get shop") { name };
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var target = parsed.GetRequiredValue(name);
            var user = await client.Admin.GetUserAsync(target) ?? throw ClientErrors.UserNotFound(target);
            PrintUser(parsed, user);
        });
        return command;
    }

    private static CliCommand CreateNewUserCommand()
    {
        var name = NameArgument.ForUser("The user.");
        var permissions = new PermissionOptions();
        var quota = CreateQuotaOption();
        var noToken = new Option<bool>("--no-token")
        {
            Description = "Create no token. The user then needs a client certificate, or 'ordo user bind'.",
        };
        var saveToken = TokenFile.CreateOption();
        var updateExisting = new Option<bool>("--update-existing")
        {
            Description = "If the user exists, replace its permissions and its tokens instead of failing.",
        };
        var command = new CliCommand(
            "create",
            "Creates a user, and prints its token. The first user must be an admin on all names.",
            "ordo user create boss --admin ''",
            "ordo user create shop --write shop. --read ''",
            "ordo user create billing --read orders --write orders/billing",
            "ordo user create app --write /app --save-token app.token"
        )
        {
            name,
            quota,
            noToken,
            saveToken,
            updateExisting,
        };
        command.RejectCombination(noToken, saveToken, updateExisting);
        Array.ForEach(permissions.All, command.Add);
        command.RequireOneOf(permissions.All);
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var user = parsed.GetRequiredValue(name);
            var options = new UserOptions
            {
                Token = parsed.GetValue(noToken) ? null : OrdoToken.Generate(),
                Permissions = permissions.Parse(parsed)!,
                QuotaPercent = (int?)parsed.GetValue(quota),
            };
            await ChangeAsync(parsed, user, options.Token, parsed.GetValue(saveToken), () =>
                CreateUserAsync(client.Admin, user, options, parsed.GetValue(updateExisting))
            );
        });
        return command;
    }

    private static async Task<UserInfo> CreateUserAsync(
        IOrdoAdmin admin,
        string name,
        UserOptions options,
        bool updateExisting
    )
    {
        try
        {
            return await admin.CreateUserAsync(name, options);
        }
        catch (OrdoRejectedException failure) when (updateExisting && failure.ErrorCode == OrdoErrorCode.AlreadyExists)
        {
            var update = new UserUpdate
            {
                Token = options.Token,
                Permissions = options.Permissions,
                QuotaPercent = options.QuotaPercent,
            };
            return await admin.UpdateUserAsync(name, update);
        }
    }

    private static CliCommand CreateUpdateCommand()
    {
        var name = NameArgument.ForUser("The user.");
        var permissions = new PermissionOptions();
        var quota = CreateQuotaOption();
        var newToken = new Option<bool>("--new-token") { Description = "Replace the token, and print the new one." };
        var oldTokens = new Option<string>("--old-tokens")
        {
            Description = "Whether the earlier tokens stay valid. By default, --new-token revokes them.",
        }.AcceptOnlyFromAmong("keep", "revoke");
        var saveToken = TokenFile.CreateOption();
        var command = new CliCommand(
            "update",
            "Changes the token, the quota or the permissions of a user. If you give --read, --write or --admin, they "
                + "replace all of the user's permissions.",
            "ordo user update shop --write shop. --read ''",
            "ordo user update shop --quota-percent 30",
            "ordo user update shop --new-token --old-tokens keep",
            "ordo user update shop --old-tokens revoke"
        )
        {
            name,
            quota,
            newToken,
            oldTokens,
            saveToken,
        };
        command.RequireFor(newToken, saveToken);
        Array.ForEach(permissions.All, command.Add);
        command.RequireOneOf([.. permissions.All, quota, newToken, oldTokens]);
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var user = parsed.GetRequiredValue(name);
            var update = new UserUpdate
            {
                Token = parsed.GetValue(newToken) ? OrdoToken.Generate() : null,
                OldTokens = parsed.GetValue(oldTokens) is { } action
                    ? Enum.Parse<OldTokenAction>(action, ignoreCase: true)
                    : OldTokenAction.Unspecified,
                Permissions = permissions.Parse(parsed),
                QuotaPercent = (int?)parsed.GetValue(quota),
            };
            await ChangeAsync(parsed, user, update.Token, parsed.GetValue(saveToken), () =>
                client.Admin.UpdateUserAsync(user, update)
            );
        });
        return command;
    }

    private static CliCommand CreateIdentityCommand(
        string commandName,
        string description,
        Func<UserIdentity, UserUpdate> createUpdate
    )
    {
        var name = NameArgument.ForUser("The user.");
        var issuer = new Option<string>("--issuer")
        {
            Description = "The OpenID Connect issuer, exactly as in the claim 'iss'.",
            HelpName = "URL",
            Required = true,
        };
        var audience = new Option<string>("--audience")
        {
            Description = "A value of the claim 'aud'.",
            HelpName = "TEXT",
            Required = true,
        };
        var claim = new Option<string>("--claim")
        {
            Description =
                "The name of a claim, such as sub or roles, or the JSON Pointer of a nested one, such as "
                + "/realm_access/roles. Do not use a claim that people can edit, such as name.",
            HelpName = "NAME",
            Required = true,
        };
        var value = new Option<string>("--value")
        {
            Description = "The string that the claim must equal, or must contain if the claim is an array.",
            HelpName = "TEXT",
            Required = true,
        };
        var command = new CliCommand(
            commandName,
            description,
            $"ordo user {commandName} shop --issuer https://login.example.com --audience ordo --claim sub --value shop"
        )
        {
            name,
            issuer,
            audience,
            claim,
            value,
        };
        command.SetAction(async parsed =>
        {
            using var client = await parsed.ConnectAsync();
            var user = parsed.GetRequiredValue(name);
            var identity = new UserIdentity
            {
                Issuer = parsed.GetRequiredValue(issuer),
                Audience = parsed.GetRequiredValue(audience),
                Claim = parsed.GetRequiredValue(claim),
                Value = parsed.GetRequiredValue(value),
            };
            var updated = await client.Admin.UpdateUserAsync(user, createUpdate(identity));
            PrintUser(parsed, updated);
            if (updated.IssuerWarning is { } warning)
            {
                StandardError.WriteLine($"warning: {warning}");
            }
        });
        return command;
    }

    private static CliCommand CreateDeleteCommand()
    {
        var name = NameArgument.ForUser("The user.");
        var command = new CliCommand(
            "delete",
            "Deletes a user, with the user's token and permissions.",
            "ordo user delete shop"
        )
        {
            name,
        };
        command.SetAction(async parsed =>
        {
            var user = parsed.GetRequiredValue(name);
            using var client = await parsed.ConnectAsync();
            if (!await client.Admin.DeleteUserAsync(user))
            {
                throw ClientErrors.UserNotFound(user);
            }

            parsed.PrintResult($"deleted user {user}");
        });
        return command;
    }

    private static Option<long?> CreateQuotaOption() =>
        CliOptions.IntegerOption(
            "--quota-percent",
            "Limit the user to this percentage of each budget and of each maximum count. A new user has 100, "
                + "which means no limit of its own.",
            1,
            100
        );

    /// <summary>Changes a user. Prints its new token if there is one that is not saved, or else the user.</summary>
    /// <param name="tokenPath">The file that gets the token, or null.</param>
    private static async Task ChangeAsync(
        ParseResult parsed,
        string name,
        string? token,
        string? tokenPath,
        Func<Task<UserInfo>> change
    )
    {
        if (token is null)
        {
            PrintUser(parsed, await change());
            return;
        }

        using var file = tokenPath is null ? null : TokenFile.Prepare(tokenPath, token);
        UserInfo user;
        try
        {
            user = await change();
        }
        catch (OrdoOutcomeUnknownException)
        {
            // If the change took effect, this may be the only valid token. Print it despite the error, because losing
            // it could lock out the only admin.
            StandardError.WriteLine(
                "It is unknown whether the change took effect. If it did, this may be the only token that works "
                    + $"for {name}, so save it:"
            );
            parsed.PrintResult(token, new JsonObject { ["name"] = name, ["token"] = token });
            throw;
        }

        try
        {
            file?.Commit();
        }
        catch
        {
            // The token has taken effect, so it must not be lost with the file.
            PrintToken(parsed, user, token);
            throw;
        }

        if (file is null)
        {
            PrintToken(parsed, user, token);
        }
        else
        {
            PrintUser(parsed, user);
        }
    }

    private static void PrintToken(ParseResult parsed, UserInfo user, string token)
    {
        if (parsed.WantsJson)
        {
            // The API's message has no token, because the cluster receives only its hash.
            var json = JsonNode.Parse(JsonOutput.Format(user.ToProto()))!.AsObject();
            json["token"] = token;
            JsonOutput.Print(json);
        }
        else
        {
            StandardError.WriteLine(
                $"The token of {user.Name} is shown only once. The CLI reads it from --token-file or ORDO_TOKEN, "
                    + "and an application from the setting Ordo:Token."
            );
            Console.Out.WriteLine(token);
        }
    }

    private static void PrintUser(ParseResult parsed, UserInfo user)
    {
        parsed.PrintResult(ToTable([user]), user.ToProto());
        if (user.Identities.Count > 0 && !parsed.WantsJson)
        {
            var table = new TextTable("issuer", "audience", "claim", "value");
            foreach (var identity in user.Identities)
            {
                table.AddRow(identity.Issuer, identity.Audience, identity.Claim, identity.Value);
            }

            Console.Out.WriteLine();
            table.WriteToConsole();
        }
    }

    private static TextTable ToTable(IEnumerable<UserInfo> users)
    {
        var table = new TextTable("user", "read", "write", "admin", "backup", "token", "quota");
        foreach (var user in users)
        {
            table.AddRow(
                user.Name,
                PermissionOptions.FormatPrefixes(user.Permissions.Read),
                PermissionOptions.FormatPrefixes(user.Permissions.Write),
                PermissionOptions.FormatPrefixes(user.Permissions.Admin),
                user.Permissions.Backup ? "yes" : "",
                user switch
                {
                    { OldTokenCount: > 0 } => $"yes, and {user.OldTokenCount} old",
                    { HasToken: true } => "yes",
                    _ => "no",
                },
                $"{user.QuotaPercent}%"
            );
        }

        return table;
    }
}
