# 100,000 seeds of a system file over a NATS work queue. See docs/campaigns.md.
# The image has `seedstorm`, your programs, and /system/seedstorm.toml.
# The Secret `seedstorm-queue` has the keys `url` and, if the server asks for one, `login`.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: seedstorm-queue-report
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 5Gi
---
# This Job completes only if the whole campaign is a PASS.
apiVersion: batch/v1
kind: Job
metadata:
  name: seedstorm-coordinator
spec:
  # A pod that was killed is replaced, and the campaign goes on. A verdict is final.
  podFailurePolicy:
    rules:
      - action: FailJob
        onExitCodes: { operator: In, values: [1, 2] }
  template:
    spec:
      restartPolicy: Never
      # A new volume belongs to root. This lets any user of the image write to it.
      securityContext:
        fsGroup: 10001
      containers:
        - name: coordinator
          # Give each build a tag of its own.
          image: my-system:1.0.0
          imagePullPolicy: IfNotPresent
          workingDir: /system
          command: [sh, -c]
          # The shell stays, so that the SIGTERM of an eviction does not end the campaign for everyone.
          args:
            - |
              seedstorm campaign --queue "$QUEUE" --seeds 100000 --range 50 --jobs 4 --out /reports/out
              exit $?
          env:
            - name: QUEUE
              valueFrom:
                secretKeyRef: { name: seedstorm-queue, key: url }
            - name: SEEDSTORM_QUEUE_LOGIN
              valueFrom:
                secretKeyRef: { name: seedstorm-queue, key: login, optional: true }
          resources:
            requests: { cpu: "1", memory: 4Gi }
            limits: { memory: 8Gi }
          volumeMounts:
            - { name: reports, mountPath: /reports }
      volumes:
        - name: reports
          persistentVolumeClaim: { claimName: seedstorm-queue-report }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: seedstorm-workers
spec:
  # It may be changed while the campaign runs.
  parallelism: 16
  # A pod that starts after the campaign's end would wait for the next one.
  activeDeadlineSeconds: 86400
  backoffLimit: 100
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: worker
          image: my-system:1.0.0
          imagePullPolicy: IfNotPresent
          workingDir: /system
          command: [sh, -c]
          # The shell stays here too: an evicted worker that ended with 0 would tell the Job that all work is done.
          args:
            - |
              seedstorm campaign --queue "$QUEUE" --work --jobs 4 --out /scratch/out
              exit $?
          env:
            - name: QUEUE
              valueFrom:
                secretKeyRef: { name: seedstorm-queue, key: url }
            - name: SEEDSTORM_QUEUE_LOGIN
              valueFrom:
                secretKeyRef: { name: seedstorm-queue, key: login, optional: true }
          resources:
            requests: { cpu: "4", memory: 4Gi }
            limits: { memory: 8Gi }
          volumeMounts:
            - { name: scratch, mountPath: /scratch }
      volumes:
        - name: scratch
          emptyDir: {}
