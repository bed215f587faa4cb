using System.Diagnostics;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>Describes the commands that change users. See <see cref="StateModule.DescribeChange"/>.</summary>
internal static class UserAudit
{
    public static AuditRecord Describe(UserCommand command) =>
        command switch
        {
            CreateUserCommand create => AuditRecord.Create(
                "user.create",
                create.UserName,
                ("permissions", create.Rules.Select(FormatRule)),
                ("quotaPercent", create.QuotaPercent)
            ),
            UpdateUserCommand update => AuditRecord.Create(
                "user.update",
                update.UserName,
                ("permissions", update.Rules?.Select(FormatRule)),
                ("quotaPercent", update.QuotaPercent),
                ("token", update.TokenHash.IsEmpty ? null : "set"),
                (
                    "oldTokens",
                    update.KeepsOldTokens switch
                    {
                        true => "kept",
                        false => "revoked",
                        null => null,
                    }
                ),
                ("bind", update.Bind),
                ("unbind", update.Unbind)
            ),
            DeleteUserCommand delete => AuditRecord.Create("user.delete", delete.UserName),
            _ => throw new UnreachableException(),
        };

    private static string FormatRule(AccessRule rule) =>
        $"{rule.Permission.ToString().ToLowerInvariant()} {(rule.NamePrefix.Length > 0 ? rule.NamePrefix : "*")}";
}
