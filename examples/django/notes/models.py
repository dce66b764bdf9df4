"""An application that writes to the primary and reads from a replica."""
from django.db import models


class Note(models.Model):
    text = models.TextField()


def find(pk, database="replica"):
    return Note.objects.using(database).filter(pk=pk).first()


def create_note(text):
    """The bug: the replica does not have the row yet."""
    return find(Note.objects.create(text=text).pk)


def create_note_corrected(text):
    """The correction: a request reads its own write from the primary."""
    return find(Note.objects.create(text=text).pk, "default")
