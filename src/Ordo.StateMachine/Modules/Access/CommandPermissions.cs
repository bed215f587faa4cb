using System;
using System.Text;

namespace Ordo.StateMachine;

/// <summary>Defines which permission each command needs.</summary>
public static class CommandPermissions
{
    /// <summary>Returns the permission that a command needs, and the name that it needs it on.</summary>
    /// <returns>An empty name means that the permission is needed on all names.</returns>
    public static (Permission Permission, string Name) GetRequiredPermissionAndTarget(Command command) =>
        (GetRequiredPermission(command.Kind), GetTargetName(command));

    /// <summary>Returns whether a user may send an encoded command. This allocates nothing.</summary>
    internal static bool IsAllowed(AccessUser user, in EncodedCommand command)
    {
        Span<char> name = stackalloc char[ResourceNameRules.MaxLength];
        return user.HasPermission(
            GetRequiredPermission(command.Kind),
            name[..Encoding.ASCII.GetChars(command.SequenceOrTopicName, name)]
        );
    }

    private static Permission GetRequiredPermission(CommandKind kind) =>
        kind switch
        {
            CommandKind.OpenSession or CommandKind.CloseSession => Permission.None,
            CommandKind.SetConsumerOffset => Permission.Read,
            CommandKind.NextIds or CommandKind.IssueNumbers or CommandKind.VoidNumber => Permission.Write,
            CommandKind.Publish or CommandKind.CheckpointPart or CommandKind.SealCheckpoint => Permission.Write,

            // An application may declare what already exists. If the command would create or change something, its
            // table also requires the admin permission (see Moment.IsAdminOf).
            CommandKind.CreateSequence or CommandKind.CreateRegister or CommandKind.SetTopic => Permission.Write,
            _ => Permission.Admin,
        };

    private static string GetTargetName(Command command) =>
        command switch
        {
            NextIdsCommand next => next.Name,
            CreateSequenceCommand create => create.Name,
            RemoveSequenceCommand remove => remove.Name,
            SetKeyRetentionCommand set => set.Name,
            ReleaseFenceCommand release => release.SequenceName,
            RegisterCommand register => register.RegisterName,
            TopicCommand topic => topic.TopicName,
            _ => "",
        };
}
