"""Numbers invoices after their commit, so that neither a rollback nor a crash leaves a gap."""

import logging

from django.conf import settings
from django.db import DatabaseError, transaction
from ordo_client import OrdoClient, OrdoError

from .models import Invoice

logger = logging.getLogger(__name__)

# All threads share this client. It also works in the processes that a server such as Gunicorn forks.
client = OrdoClient(settings.ORDO_CONNECTION_STRING, ca_certificate=settings.ORDO_CA_CERTIFICATE)


def assign_number(invoice):
    """Numbers a committed invoice. It is safe to repeat, even concurrently, because a key always gets one number."""
    issued = client.next_number("django.invoices", invoice.issued_on, idempotency_key=str(invoice.number_key))
    Invoice.objects.filter(pk=invoice.pk, number=None).update(number=issued.number, issued_on=issued.date)
    invoice.number, invoice.issued_on = issued.number, issued.date


def assign_number_on_commit(invoice):
    def try_assign():
        # The invoice exists now, so its request must not fail.
        try:
            assign_number(invoice)
        except (OrdoError, DatabaseError) as error:
            logger.warning("Invoice %s has no number until the command number_invoices runs. %s", invoice.pk, error)

    transaction.on_commit(try_assign)
