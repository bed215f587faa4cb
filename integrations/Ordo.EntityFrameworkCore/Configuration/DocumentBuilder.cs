using Microsoft.EntityFrameworkCore;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>Configures how the entities of one class are numbered.</summary>
/// <remarks>
/// A subclass inherits each setting that it does not replace. The functions must not depend on navigations, which may
/// not be loaded.
/// </remarks>
/// <typeparam name="TContext">The type of the context.</typeparam>
/// <typeparam name="TEntity">A class with <c>HasOrdoNumber</c>, or a subclass or base class of one.</typeparam>
public sealed class DocumentBuilder<TContext, TEntity>
    where TContext : DbContext
    where TEntity : class
{
    private readonly DocumentRule _rule;

    internal DocumentBuilder(DocumentRule rule) => _rule = rule;

    /// <summary>Numbers all entities from one sequence.</summary>
    /// <param name="name">1 to 200 letters, digits, '.', '_', ':' or '-'.</param>
    /// <returns>The same builder, for chaining.</returns>
    public DocumentBuilder<TContext, TEntity> UseSequence(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        UseSequence(_ => name);
        _rule.FixedSequence = name;
        return this;
    }

    /// <summary>Chooses the sequence for each entity, for example by its tenant.</summary>
    /// <param name="getName">
    /// Returns 1 to 200 letters, digits, '.', '_', ':' or '-'. It runs before the save, when the database has not
    /// generated any values yet.
    /// </param>
    /// <returns>The same builder, for chaining.</returns>
    public DocumentBuilder<TContext, TEntity> UseSequence(Func<TEntity, string> getName)
    {
        ArgumentNullException.ThrowIfNull(getName);
        _rule.GetSequence = (entity, _) => getName((TEntity)entity);
        _rule.SequenceUsesContext = false;
        _rule.FixedSequence = null;
        return this;
    }

    /// <summary>Chooses the sequence from the entity and the context that saves it.</summary>
    /// <inheritdoc cref="UseSequence(Func{TEntity, string})"/>
    public DocumentBuilder<TContext, TEntity> UseSequence(Func<TEntity, TContext, string> getName)
    {
        ArgumentNullException.ThrowIfNull(getName);
        _rule.GetSequence = (entity, context) => getName((TEntity)entity, (TContext)context);
        _rule.SequenceUsesContext = true;
        _rule.FixedSequence = null;
        return this;
    }

    /// <summary>Takes the tenant from the entity. Its callbacks then get a context of that tenant.</summary>
    /// <remarks>
    /// This is required with the overload of <c>UseTenants</c> for shared tables. With the other overload, a document
    /// otherwise belongs to the tenant of the context that makes it final.
    /// </remarks>
    /// <param name="getTenant">Returns the tenant's ID, with 1 to 200 characters.</param>
    /// <returns>The same builder, for chaining.</returns>
    public DocumentBuilder<TContext, TEntity> WithTenant(Func<TEntity, string> getTenant)
    {
        ArgumentNullException.ThrowIfNull(getTenant);
        _rule.GetTenant = entry => getTenant((TEntity)entry.Entity);
        return this;
    }

    /// <inheritdoc cref="WithTenant(Func{TEntity, string})"/>
    /// <param name="propertyName">
    /// The property that holds the tenant's ID. It can be a shadow property. The ID is the text of the value that the
    /// database stores, after any value converter.
    /// </param>
    public DocumentBuilder<TContext, TEntity> WithTenant(string propertyName)
    {
        ArgumentException.ThrowIfNullOrEmpty(propertyName);
        _rule.GetTenant = entry => DocumentEntry.FormatStoredValue(entry.Property(propertyName));
        return this;
    }

    /// <summary>Chooses the reference that Ordo's register shows. The default is the entity's primary key.</summary>
    /// <param name="getReference">
    /// Returns up to 100 characters without control characters, or null for none. It runs after the commit, so it can
    /// use generated values. An invalid reference is left out.
    /// </param>
    /// <returns>The same builder, for chaining.</returns>
    public DocumentBuilder<TContext, TEntity> UseReference(Func<TEntity, string?> getReference)
    {
        ArgumentNullException.ThrowIfNull(getReference);
        _rule.GetReference = entity => getReference((TEntity)entity);
        return this;
    }

    /// <summary>Creates a missing sequence when its first document needs a number.</summary>
    /// <remarks>
    /// A sequence is never created if the database already has numbers of it, or if an admin has deleted it. An
    /// existing sequence keeps its format. Without this call, documents stay pending until their sequence exists.
    /// The creation needs the admin permission on the sequence's name.
    /// </remarks>
    /// <param name="options">The settings of the new sequence. They must include a format.</param>
    /// <returns>The same builder, for chaining.</returns>
    public DocumentBuilder<TContext, TEntity> CreateWith(SequenceOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentException.ThrowIfNullOrEmpty(options.Format);
        return CreateWith((_, _) => options);
    }

    /// <inheritdoc cref="CreateWith(SequenceOptions)"/>
    /// <param name="getOptions">Returns the settings for the first document. It may query the context.</param>
    public DocumentBuilder<TContext, TEntity> CreateWith(Func<TEntity, TContext, SequenceOptions> getOptions)
    {
        ArgumentNullException.ThrowIfNull(getOptions);
        _rule.GetOptions = (entity, context) => getOptions((TEntity)entity, (TContext)context);
        return this;
    }

    /// <summary>Keeps an entity a draft until it meets a condition. By default, every new entity is final.</summary>
    /// <param name="isFinal">The condition. It must stay true in later states, such as paid or canceled.</param>
    /// <returns>The same builder, for chaining.</returns>
    public DocumentBuilder<TContext, TEntity> When(Func<TEntity, bool> isFinal)
    {
        ArgumentNullException.ThrowIfNull(isFinal);
        _rule.IsFinal = entity => isFinal((TEntity)entity);
        return this;
    }

    /// <summary>Links each document to the previous one, for example with a hash.</summary>
    /// <remarks>
    /// The previous document is the one that was stored last in the same sequence and series, in any period. This
    /// context and its database must be the only user of the sequence. A document whose number is below a stored one
    /// of its period and series is rejected. If the function fails, the sequence waits, and it runs again later.
    /// </remarks>
    /// <param name="link">
    /// Receives a newly loaded entity with its number, and the previous document or null. Its changes to the entity are
    /// written together with the number, without <c>SaveChanges</c>.
    /// </param>
    /// <returns>The same builder, for chaining.</returns>
    public DocumentBuilder<TContext, TEntity> Chain(Action<TEntity, TEntity?> link)
    {
        ArgumentNullException.ThrowIfNull(link);
        return Chain(
            (entity, previous, _, _) =>
            {
                link(entity, previous);
                return Task.CompletedTask;
            }
        );
    }

    /// <summary>Links each document to the previous one, with a function that can query the database.</summary>
    /// <remarks>The rules of <see cref="Chain(Action{TEntity, TEntity})"/> apply.</remarks>
    /// <param name="link">
    /// Also receives the context, for example to load the document's lines, and a token that is canceled after 30
    /// seconds. It must not save. Its queries may not see the numbers of the last documents yet.
    /// </param>
    /// <returns>The same builder, for chaining.</returns>
    public DocumentBuilder<TContext, TEntity> Chain(Func<TEntity, TEntity?, TContext, CancellationToken, Task> link)
    {
        ArgumentNullException.ThrowIfNull(link);
        return Chain((entity, previous, context, _, token) => link(entity, previous, context, token));
    }

    /// <summary>Links each document to the previous one, with a function that uses services.</summary>
    /// <remarks>
    /// The rules of <see cref="Chain(Func{TEntity, TEntity, TContext, CancellationToken, Task})"/> apply.
    /// </remarks>
    /// <param name="link">Also receives the services of the scope that owns the context, such as a signing key.</param>
    /// <returns>The same builder, for chaining.</returns>
    public DocumentBuilder<TContext, TEntity> Chain(
        Func<TEntity, TEntity?, TContext, IServiceProvider, CancellationToken, Task> link
    )
    {
        ArgumentNullException.ThrowIfNull(link);
        _rule.Chain = (entity, previous, store, token) =>
            previous is null or TEntity
                ? link((TEntity)entity, (TEntity?)previous, (TContext)store.Context, store.Services, token)
                : throw new InvalidOperationException(
                    $"{typeof(TEntity).Name} shares its sequence with {previous.GetType().Name}. Call Chain() for a "
                        + "base class of both."
                );
        return this;
    }

    /// <summary>Runs a callback in the transaction that stores a number, for example to write to an outbox.</summary>
    /// <remarks>
    /// The callback's changes are saved with the number, exactly once. If the callback or the transaction fails, the
    /// sequence waits, and the callback runs again later. It must therefore change nothing but the database. The
    /// callbacks of a sequence run one at a time across all instances, in the order of each counter's numbers. A
    /// callback may save, but an attempt to commit or roll back the transaction throws.
    /// </remarks>
    /// <param name="callback">
    /// Receives a newly loaded entity with its number, the context that tracks it, and a token that is canceled after
    /// 30 seconds. It runs outside any HTTP request, and possibly in another process than the save. Other documents of
    /// the sequence can share the context and the transaction.
    /// </param>
    /// <returns>The same builder, for chaining.</returns>
    public DocumentBuilder<TContext, TEntity> OnNumbered(Func<TEntity, TContext, CancellationToken, Task> callback)
    {
        ArgumentNullException.ThrowIfNull(callback);
        return OnNumbered((entity, context, _, token) => callback(entity, context, token));
    }

    /// <summary>Runs a callback that uses services in the transaction that stores a number.</summary>
    /// <remarks>
    /// The rules of <see cref="OnNumbered(Func{TEntity, TContext, CancellationToken, Task})"/> apply.
    /// </remarks>
    /// <param name="callback">
    /// Also receives the services of the scope that owns the context, such as an outbox. Each batch has its own scope.
    /// </param>
    /// <returns>The same builder, for chaining.</returns>
    public DocumentBuilder<TContext, TEntity> OnNumbered(
        Func<TEntity, TContext, IServiceProvider, CancellationToken, Task> callback
    )
    {
        ArgumentNullException.ThrowIfNull(callback);
        _rule.OnNumbered = (entity, store, token) =>
            callback((TEntity)entity, (TContext)store.Context, store.Services, token);
        return this;
    }
}
