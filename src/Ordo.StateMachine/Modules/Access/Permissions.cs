using System;
using System.Text;

namespace Ordo.StateMachine;

/// <summary>Defines which permission each command needs.</summary>
public static class Permissions
{
    /// <summary>Returns the permission that a command needs, and the name that it needs it on.</summary>
    /// <returns>An empty name means that the permission is needed on all names.</returns>
    public static (Right Right, string Name) Of(Command command) => (RightFor(command.Kind), NameOf(command));

    /// <summary>Returns whether a user may send an encoded command. This allocates nothing.</summary>
    internal static bool Allow(AccessUser user, in CommandView command)
    {
        Span<char> name = stackalloc char[SequenceName.MaxLength];
        return user.May(RightFor(command.Kind), name[..Encoding.ASCII.GetChars(command.TargetName, name)]);
    }

    private static Right RightFor(CommandKind kind) =>
        kind switch
        {
            CommandKind.OpenSession or CommandKind.CloseSession => Right.None,
            CommandKind.MoveReader => Right.Read,
            CommandKind.Next or CommandKind.Issue or CommandKind.VoidNumber => Right.Take,
            CommandKind.Publish or CommandKind.CheckpointPart or CommandKind.SealCheckpoint => Right.Take,

            // An application may declare what already exists. If the command would create or change something, its
            // table also requires the admin permission (see Moment.IsAdminOf).
            CommandKind.CreateSequence or CommandKind.CreateRegister or CommandKind.SetTopic => Right.Take,
            _ => Right.Admin,
        };

    private static string NameOf(Command command) =>
        command switch
        {
            NextCommand next => next.Name,
            CreateSequenceCommand create => create.Name,
            RemoveSequenceCommand remove => remove.Name,
            SetKeyRetentionCommand set => set.Name,
            ReleaseCommand release => release.Name,
            RegisterCommand register => register.Name,
            TopicCommand topic => topic.Topic,
            _ => "",
        };
}
